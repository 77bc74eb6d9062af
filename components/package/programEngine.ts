/** Finds the engine that Pulumi's options or the program's configuration name, as for any Docker resource. */
import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { offlineEngine } from "../../lib/cluster/preflight/offline.ts";
import { namedContext } from "../../lib/docker/context.ts";
import type { EngineHost } from "../../lib/docker/host.ts";
import type { Outputs } from "../../lib/naming/resourceTypes.ts";
import { providerEngine } from "../../lib/settings/providerEngine.ts";
import { readResources } from "../runtime/identity.ts";
import { unknown, valueOf } from "../runtime/outputValues.ts";

/** Returns the settings `dockerHost` and `dockerCertPath`; none for the docker client's engine. */
export async function programEngine(
  provider: docker.Provider | undefined,
  deployed: EngineHost | undefined,
): Promise<Record<string, string>> {
  if (provider !== undefined) {
    const { host, certPath, context } = await providerValues(provider);
    // The provider prefers a context to its host, even the context in the variable.
    const name = typeof context === "string" ? context : process.env["DOCKER_CONTEXT"];
    return engineSettings(name ? namedContext(name).host : host, certPath);
  }
  const config = new pulumi.Config("docker");
  if (!config.get("context")) return engineSettings(config.get("host"), config.get("certPath"));
  const { values, warning } = await providerEngine(
    (key) => (key.startsWith("docker:") ? pulumi.runtime.getConfig(key) : undefined),
    () => Promise.resolve(deployed),
  );
  if (warning !== undefined) void pulumi.log.warn(warning);
  return values;
}

async function providerValues(provider: docker.Provider): Promise<Outputs> {
  const [host, certPath, context, providerUrn] = await Promise.all(
    [provider.host, provider.certPath, provider.context, provider.urn].map(valueOf),
  );
  if (host !== unknown || context !== unknown) return { host, certPath, context };
  // In a preview an unset value is unknown too. The state distinguishes the two cases.
  const recorded = (await readResources()).find(({ urn }) => urn === providerUrn);
  return recorded ? (recorded.outputs ?? {}) : { host: offlineEngine };
}

function engineSettings(host: unknown, certPath?: unknown): Record<string, string> {
  return {
    ...(typeof host === "string" && { dockerHost: host }),
    ...(typeof certPath === "string" && { dockerCertPath: certPath }),
  };
}
