import * as pulumi from "@pulumi/pulumi";
import { deployedEngine } from "../../../lib/cluster/state/recorded.ts";
import { providerEngine } from "../../../lib/settings/providerEngine.ts";
import { selectEngines } from "../../../lib/settings/settings.ts";
import type { Cluster } from "../../runtime/cluster.ts";
import { readResources } from "../../runtime/identity.ts";
import { secretConfigKeys } from "../../runtime/pulumiInternals.ts";

/** The provider's keys from which settings get their values. */
const providerKeys: Readonly<Record<string, string>> = {
  dockerHost: "docker:host",
  dockerCertPath: "docker:certPath",
};

/** Puts the stand-alone program's cluster on the engine in `docker:context` or `docker:host`, where those keys apply. */
export async function withProviderEngine(cluster: Cluster): Promise<Cluster> {
  const { configuration, project } = cluster;
  const readDeployed = async () => deployedEngine(await readResources());
  const configured = (key: string) =>
    key.startsWith(`${project}:`)
      ? configuration.values[key.slice(project.length + 1)]
      : pulumi.runtime.getConfig(key);
  const chosen = await providerEngine(configured, readDeployed, project);
  if (chosen.warning !== undefined) void pulumi.log.warn(chosen.warning);
  if (!("dockerHost" in chosen.values)) return cluster;
  const values = { ...configuration.values, ...chosen.values };
  const isSecret = (key: string) =>
    configuration.isSecret(key) || secretConfigKeys().includes(providerKeys[key] ?? "");
  const [engine] = selectEngines(values);
  return {
    ...cluster,
    configuration: { ...configuration, values, isSecret },
    engines: [{ ...engine, source: "The stack's engine" }],
  };
}
