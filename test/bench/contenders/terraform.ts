import { rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { configFolder, dataFolder } from "../../../lib/serf/config.ts";
import { agentTmpfsOptions } from "../../../lib/cluster/containers/description.ts";
import { describeAgent, seedPorts, writeConfigs } from "../support/agents.ts";
import { runChild } from "../support/child.ts";
import type { Contender } from "../support/contender.ts";
import { benchLabel, type Cluster } from "../support/place.ts";
import type { ProjectCopy } from "../support/projectCopy.ts";

/**
 * Terraform with the Docker provider that Pulumi's is based on: the same containers as ours.
 *
 * @param provider the folder of the built provider.
 */
export function terraform(provider: string, { dir }: ProjectCopy): Contender {
  const folder = join(dir, "..", "terraform");
  const cwd = join(folder, "stack");
  const configs = join(cwd, "config");
  const cliConfig = join(folder, "cli.tfrc");
  const env = { ...process.env, TF_CLI_CONFIG_FILE: cliConfig, CHECKPOINT_DISABLE: "1" };
  const call = (...args: string[]) =>
    runChild(["terraform", ...args, "-input=false", "-no-color"], { cwd, env });
  const apply = () => call("apply", "-auto-approve");
  return {
    name: "terraform",
    prepare: async (cluster) => {
      await rm(cwd, { recursive: true, force: true });
      await writeConfigs(configs, cluster);
      // With the override Terraform needs no `init`, which would contact a registry.
      await writeFile(cliConfig, overrides(provider));
      await writeFile(join(cwd, "main.tf.json"), JSON.stringify(stackOf(cluster, configs)));
      return {
        up: async () => (await apply()).cpu,
        // With this option the exit code is 2 if there are changes.
        plan: () => call("plan", "-detailed-exitcode"),
        apply: async () => {
          const { output } = await apply();
          if (output.includes("0 added, 0 changed, 0 destroyed")) return;
          throw new Error(`terraform apply changed something:\n${output}`);
        },
        destroy: () => call("destroy", "-auto-approve"),
        state: async () => (await stat(join(cwd, "terraform.tfstate"))).size,
      };
    },
  };
}

function overrides(provider: string): string {
  const folder = JSON.stringify(provider);
  return `provider_installation {\n  dev_overrides { "kreuzwerker/docker" = ${folder} }\n  direct {}\n}\n`;
}

/**
 * The configuration in Terraform's JSON syntax.
 *
 * @param configs the folder with the agents' configurations.
 */
export function stackOf({ prefix, joiners, profile, subnet }: Cluster, configs: string): unknown {
  const labels = [{ label: benchLabel, value: "1" }];
  const container = (name: string, address: string, group: string) => {
    const described = describeAgent({ name, address, group, profile });
    // The provider cannot limit the number of processes.
    return {
      name,
      image: described.image,
      command: described.command,
      read_only: described.isRootReadOnly,
      tmpfs: { ...described.tmpfs, [dataFolder]: agentTmpfsOptions },
      capabilities: [{ drop: described.droppedCapabilities }],
      security_opts: described.securityOptions,
      memory: described.memory,
      memory_swap: described.memoryWithSwap,
      cpu_period: described.cpuPeriod,
      cpu_quota: described.cpuQuota,
      log_driver: described.logDriver,
      log_opts: described.logOptions,
      restart: described.restartPolicy,
      stop_timeout: described.stopGrace,
      destroy_grace_seconds: described.stopGrace,
      // If unset, the provider reads back another value, and every plan replaces the container.
      network_mode: "bridge",
      networks_advanced: [{ name: "${docker_network.cluster.name}", ipv4_address: address }],
      volumes: [{ host_path: configs, container_path: configFolder, read_only: true }],
      labels,
    };
  };
  // The seed has the second address of the subnet, the first joiner the third.
  const address = `\${cidrhost("${subnet.cidr}", count.index + 3)}`;
  const range = { subnet: subnet.cidr, gateway: subnet.gateway, ip_range: subnet.dynamicRange };
  return {
    terraform: { required_providers: { docker: { source: "kreuzwerker/docker" } } },
    resource: {
      docker_network: {
        cluster: { name: prefix, driver: "bridge", ipam_config: [range], labels },
      },
      docker_container: {
        seed: { ...container(`${prefix}-seed`, subnet.seed, "seed"), ports: seedPorts },
        joiner: {
          count: joiners,
          ...container(`${prefix}-joiner-\${count.index + 1}`, address, "joiner"),
          depends_on: ["docker_container.seed"],
        },
      },
    },
  };
}
