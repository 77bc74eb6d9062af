import { cp, mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { configFolder, dataFolder } from "../../../lib/serf/config.ts";
import { containerArgs } from "../../../lib/cluster/containers/args.ts";
import { agentTmpfsOptions } from "../../../lib/cluster/containers/description.ts";
import { agents, seedPorts, writeConfigs } from "../support/agents.ts";
import type { Contender } from "../support/contender.ts";
import { benchLabel, type Cluster } from "../support/place.ts";
import type { ProjectCopy } from "../support/projectCopy.ts";
import { pulumi } from "../support/pulumi.ts";
import type { PlainCluster } from "./plain/index.ts";

/**
 * The baseline for this project's overhead over Pulumi: a program that declares only the same containers. The patched
 * one starts as ours does, with the SDK patches and the compile cache.
 */
export function plainPulumi(
  { dir, root, env }: ProjectCopy,
  name: "plain Pulumi" | "patched Pulumi",
): Contender {
  const preload = name === "patched Pulumi" && {
    nodeargs: `--import=${join(dir, "lib/host/preload.mjs")}`,
  };
  const runtime = { name: "nodejs", options: { typescript: false, ...preload } };
  const projectFile = JSON.stringify({ name: "plain", runtime, main: "index.ts" });
  const folder = join(dir, "..", "plain");
  const cwd = join(folder, "program");
  const backend = join(folder, "state");
  const steps = pulumi({ cwd, project: "plain", stack: "plain", backend, env });
  return {
    name,
    prepare: async (cluster) => {
      await rm(folder, { recursive: true, force: true });
      await mkdir(backend, { recursive: true });
      await cp(join(import.meta.dirname, "plain"), cwd, { recursive: true });
      await symlink(join(root, "node_modules"), join(cwd, "node_modules"));
      await writeFile(join(cwd, "package.json"), JSON.stringify({ type: "module" }));
      await writeFile(join(cwd, "Pulumi.yaml"), projectFile);
      const configs = join(cwd, "config");
      await writeConfigs(configs, cluster);
      await writeFile(join(cwd, "cluster.json"), JSON.stringify(plainCluster(cluster, configs)));
      await steps.init();
      return steps;
    },
  };
}

/** The same containers as ours, except for their configurations, which are on the host, and their data, in memory. */
export function plainCluster(cluster: Cluster, configs: string): PlainCluster {
  const { prefix, subnet } = cluster;
  const labels = { [benchLabel]: "1" };
  const containers = agents(cluster).map(({ name, address, isSeed, container }) => {
    const args = {
      ...containerArgs(name, container, labels),
      name,
      volumes: [{ hostPath: configs, containerPath: configFolder, readOnly: true }],
      tmpfs: { ...container.tmpfs, [dataFolder]: agentTmpfsOptions },
      ...(isSeed && { ports: seedPorts }),
    };
    return [address, args] as const;
  });
  return {
    network: {
      name: prefix,
      driver: "bridge",
      ipamConfigs: [{ subnet: subnet.cidr, gateway: subnet.gateway, ipRange: subnet.dynamicRange }],
      labels: [{ label: benchLabel, value: "1" }],
    },
    containers: Object.fromEntries(containers),
  };
}
