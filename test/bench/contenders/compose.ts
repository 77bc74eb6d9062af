import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { configFile, configFolder, dataFolder } from "../../../lib/serf/config.ts";
import { type Profile, profileArguments } from "../../../lib/serf/start.ts";
import { agentTmpfsOptions } from "../../../lib/cluster/containers/description.ts";
import { query } from "../../../lib/docker/api.ts";
import { describeAgent, writeConfigs } from "../support/agents.ts";
import { runChild } from "../support/child.ts";
import type { Contender } from "../support/contender.ts";
import { benchLabel, type Cluster, gossipPort } from "../support/place.ts";
import type { ProjectCopy } from "../support/projectCopy.ts";

/**
 * Docker Compose with the joiners as replicas of one service.
 *
 * @param program the path of the built docker-compose.
 */
export function compose(program: string, { dir }: ProjectCopy): Contender {
  const folder = join(dir, "..", "compose");
  const file = join(folder, "compose.json");
  return {
    name: "compose",
    prepare: async (cluster) => {
      await writeConfigs(join(folder, "config"), cluster);
      await writeFile(file, JSON.stringify(composeFile(cluster)));
      const options = [`--project-name=${cluster.prefix}`, `--file=${file}`, "--progress=quiet"];
      const call = (...args: string[]) => runChild([program, ...options, ...args], { cwd: folder });
      return {
        up: async () => (await call("up", "--detach")).cpu,
        apply: async () => {
          const before = await containers();
          await call("up", "--detach");
          if (before !== (await containers())) throw new Error("compose up changed containers");
        },
        destroy: () => call("down"),
      };
    },
  };
}

function service(role: string, profile: Profile) {
  const described = describeAgent({ name: role, address: "", group: role, profile });
  const folders = { ...described.tmpfs, [dataFolder]: agentTmpfsOptions };
  return {
    image: described.image,
    // The same for all joiners: the agent uses the container's host name and address.
    command: [configFile(role), ...profileArguments(profile)],
    pull_policy: "never",
    labels: { [benchLabel]: "1" },
    read_only: described.isRootReadOnly,
    tmpfs: Object.entries(folders).map(([path, options]) => `${path}:${options}`),
    cap_drop: described.droppedCapabilities,
    security_opt: described.securityOptions,
    mem_limit: `${described.memory}m`,
    memswap_limit: `${described.memoryWithSwap}m`,
    cpus: described.cpuQuota / described.cpuPeriod,
    pids_limit: described.processLimit,
    logging: { driver: described.logDriver, options: described.logOptions },
    restart: described.restartPolicy,
    stop_grace_period: `${described.stopGrace}s`,
    volumes: [`./config:${configFolder}:ro`],
  };
}

/** The complete Compose file. The joiners start after the seed, since the engine assigns their addresses. */
export function composeFile({ prefix, joiners, profile, subnet }: Cluster): unknown {
  const port = `127.0.0.1:${gossipPort}:7946`;
  return {
    services: {
      seed: {
        ...service("seed", profile),
        container_name: `${prefix}-seed`,
        ports: [port, `${port}/udp`],
        networks: { default: { ipv4_address: subnet.seed } },
      },
      joiner: { ...service("joiner", profile), scale: joiners, depends_on: ["seed"] },
    },
    networks: {
      default: {
        labels: { [benchLabel]: "1" },
        ipam: { config: [{ subnet: subnet.cidr, gateway: subnet.gateway }] },
      },
    },
  };
}

/** The IDs and states of all containers, as a string to compare. */
async function containers(): Promise<string> {
  const path = `/containers/json?${query({ all: "1", filters: { label: [`${benchLabel}=1`] } })}`;
  const list = (await clientEngine().client.request({ method: "GET", path })) as {
    Id: string;
    State: string;
  }[];
  return list
    .map(({ Id, State }) => `${Id} ${State}`)
    .sort()
    .join("\n");
}
