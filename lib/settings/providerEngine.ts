/** The Docker provider's own configuration keys, by which Pulumi's users are used to name an engine. */
import {
  allowedEngineHosts,
  type EngineHost,
  formatEngineHost,
  isLocalEngine,
  parseEngineHost,
} from "../docker/host.ts";
import { UserError } from "../host/errors.ts";
import { project } from "../naming/names.ts";
import { configuredEngines } from "./settings.ts";
import { quote } from "./values/reader.ts";

interface ProviderEngine {
  /** The values that `dockerHost` and `dockerCertPath` get; empty if they stay as they are. */
  readonly values: Readonly<Record<string, string>>;
  readonly warning?: string;
}

/**
 * Makes `docker:host` stand for `dockerHost`. It never moves a stack, because versions up to 0.4.0 ignored it.
 *
 * @param configured returns the value of a key with its namespace.
 * @param readDeployed returns the engine of a stack that has resources.
 */
export async function providerEngine(
  configured: (key: string) => string | undefined,
  readDeployed: () => Promise<EngineHost | undefined>,
  namespace = project,
): Promise<ProviderEngine> {
  const text = configured("docker:host");
  if (!text) return { values: {} };
  const dockerHost = configured(`${namespace}:dockerHost`);
  if (dockerHost === text) return { values: {} };
  if (
    dockerHost ||
    configuredEngines({ engines: configured(`${namespace}:engines`) ?? "" }).length > 0
  ) {
    const setting = dockerHost ? "dockerHost" : "engines";
    return { values: {}, warning: `The cluster ignores docker:host, because ${setting} is set.` };
  }

  const address = parseEngineHost(text);
  const host = address && formatEngineHost(address);
  const deployed = await readDeployed();
  if (deployed !== undefined && deployed.host !== host) {
    return {
      // A socket's path does not say which machine has the stack, so the docker client still decides.
      values: isLocalEngine(deployed.host) ? {} : asSettings(deployed),
      warning:
        `docker:host is ignored, because the stack runs on ${deployed.host}. To move it, without its data, destroy it and ` +
        "deploy it again. If only the engine's address has changed, set dockerHost instead.",
    };
  }
  if (host === undefined) {
    throw new UserError(`docker:host must be ${allowedEngineHosts}, but is ${quote(text)}.`);
  }
  const certPath = configured(`${namespace}:dockerCertPath`) || configured("docker:certPath");
  return { values: asSettings({ host, certPath: certPath || deployed?.certPath }) };
}

function asSettings({ host, certPath }: EngineHost): Record<string, string> {
  return {
    dockerHost: host,
    ...(certPath && host.startsWith("tcp:") && { dockerCertPath: certPath }),
  };
}
