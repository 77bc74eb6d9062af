/** The Docker provider's own configuration keys, by which Pulumi's users are used to name an engine. */
import { namedContext } from "../docker/context.ts";
import {
  allowedEngineHosts,
  type EngineHost,
  formatEngineHost,
  isLocalEngine,
  parseEngineHost,
} from "../docker/host.ts";
import { configCommand, destroyCommand, upCommand } from "../output/advice.ts";
import { UserError } from "../system/errors.ts";
import { project } from "../naming/names.ts";
import { readConfigured } from "./settings.ts";
import { quote } from "./values/reader.ts";

interface ProviderEngine {
  /** The values that `dockerHost` and `dockerCertPath` get; empty if they stay as they are. */
  readonly values: Readonly<Record<string, string>>;
  readonly warning?: string;
}

/** The keys that name an engine, in the provider's order of precedence. */
export const providerEngineKeys = ["docker:context", "docker:host"];

/**
 * Makes `docker:context` or `docker:host` stand for `dockerHost`. They never move a stack, because it may have been deployed
 * regardless of them. That also lets a machine without the context, such as a CI runner, work on a stack that is deployed.
 *
 * @param configured returns the value of a key with its namespace.
 * @param readDeployed returns the engine of a stack that has resources.
 */
export async function providerEngine(
  configured: (key: string) => string | undefined,
  readDeployed: () => Promise<EngineHost | undefined>,
  namespace = project,
): Promise<ProviderEngine> {
  const keys = providerEngineKeys.filter((key) => configured(key));
  const [key] = keys;
  if (key === undefined) return { values: {} };
  const dockerHost = configured(`${namespace}:dockerHost`);
  if (dockerHost === configured(key)) return { values: {} };
  const listed = readConfigured({ engines: configured(`${namespace}:engines`) });
  if (dockerHost || listed.engines.length > 0) {
    const setting = dockerHost ? "dockerHost" : "engines";
    return { values: {}, warning: `The cluster ignores ${key}, because ${setting} is set.` };
  }

  const engines = keys.map((key) => engineIn(key, configured(key)!));
  const preferred = engines[0]!;
  const deployed = await readDeployed();
  const certPath = configured(`${namespace}:dockerCertPath`) || configured("docker:certPath");
  const settingsFor = (engine: EngineHost) =>
    asSettings({ ...engine, certPath: certPath || (engine.certPath ?? deployed?.certPath) });
  if (deployed === undefined) {
    if (preferred instanceof UserError) throw preferred;
    return { values: settingsFor(preferred) };
  }
  const named = engines.find(
    (engine): engine is EngineHost => "host" in engine && engine.host === deployed.host,
  );
  if (named === preferred) return { values: settingsFor(named) };
  // A socket's path does not say which machine has the stack, so the docker client still decides.
  const recorded = isLocalEngine(deployed.host) ? {} : asSettings(deployed);
  const advice =
    preferred instanceof UserError
      ? preferred.message
      : `To keep it there, run \`${configCommand("rm", key)}\`. To move it to ${preferred.host}, without its data, run ` +
        `${destroyCommand()} and then ${upCommand()}. If only the engine's address has changed, set dockerHost instead.`;
  return {
    values: named ? settingsFor(named) : recorded,
    warning: `${key} is ignored, because the stack runs on ${deployed.host}. ${advice}`,
  };
}

/** Returns an error instead of throwing it, because a stack that is deployed only gets a warning. */
function engineIn(key: string, text: string): EngineHost | UserError {
  const address = parseEngineHost(text);
  if (key === "docker:host") {
    if (address !== undefined) return { host: formatEngineHost(address) };
    return new UserError(`${key} must be ${allowedEngineHosts}, but is ${quote(text)}.`);
  }
  try {
    return namedContext(text);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return new UserError(
      `${key} is ${quote(text)}, which this machine cannot use. ${error.message} Unlike a context, an address in ` +
        "dockerHost works on every machine, including CI runners.",
    );
  }
}

function asSettings({ host, certPath }: EngineHost): Record<string, string> {
  return {
    dockerHost: host,
    ...(certPath && host.startsWith("tcp:") && { dockerCertPath: certPath }),
  };
}
