import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { UserError } from "../system/errors.ts";
import {
  allowedEngineHosts,
  defaultHost,
  type EngineHost,
  formatEngineHost,
  parseEngineHost,
} from "./host.ts";

export interface ChosenEngine extends EngineHost {
  /** What selected it, for messages, for example `DOCKER_HOST`. */
  readonly source: string;
}

/**
 * Finds the engine as the docker client does: `DOCKER_HOST`, else the context in `DOCKER_CONTEXT` or in the
 * client's configuration. The files of a context are described in
 * https://github.com/docker/cli/blob/v28.0.0/cli/context/store/store.go.
 *
 * @returns undefined if none is selected, which means the local socket.
 */
export function chosenEngine(env: NodeJS.ProcessEnv): ChosenEngine | undefined {
  const dockerHost = env["DOCKER_HOST"];
  if (!dockerHost) {
    const context = env["DOCKER_CONTEXT"] || clientConfig(env).currentContext;
    if (context && context !== "default") return contextEngine(context, clientFolder(env));
  }
  const tlsVariable = ["DOCKER_TLS_VERIFY", "DOCKER_TLS"].find((name) => env[name]);
  if (!dockerHost?.trim()) {
    if (tlsVariable === undefined) return undefined;
    // The docker client's address if TLS is requested without a host.
    return { host: "tcp://localhost:2376", source: tlsVariable, certPath: certFolder(env) };
  }
  const source = "DOCKER_HOST";
  const address = parseEngineHost(dockerHost);
  if (address === undefined) {
    throw new UserError(
      `${source} must be ${allowedEngineHosts}, but is ${JSON.stringify(dockerHost)}.`,
    );
  }
  const usesTls = tlsVariable !== undefined && address.kind === "tcp";
  const certPath = usesTls ? certFolder(env) : undefined;
  return { host: formatEngineHost(address), source, certPath };
}

/** The engine of `docker --context NAME`. The context `default` has no files: it is `DOCKER_HOST`, or else the local socket. */
export function namedContext(name: string, env = process.env): EngineHost {
  if (name !== "default") return contextEngine(name, clientFolder(env));
  return chosenEngine({ ...env, DOCKER_CONTEXT: name }) ?? { host: defaultHost };
}

function clientFolder(env: NodeJS.ProcessEnv): string {
  return env["DOCKER_CONFIG"] || join(homedir(), ".docker");
}

function certFolder(env: NodeJS.ProcessEnv): string {
  return env["DOCKER_CERT_PATH"] || clientFolder(env);
}

/** The fields of the docker client's `config.json` that this project reads. */
interface ClientConfig {
  readonly currentContext?: string;
  readonly auths?: Readonly<
    Record<string, { readonly auth?: string; readonly identitytoken?: string }>
  >;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

export function clientConfig(env = process.env): ClientConfig {
  const file = join(clientFolder(env), "config.json");
  // The docker client accepts an empty file, too.
  if (!existsSync(file) || readFileSync(file, "utf8").trim() === "") return {};
  return readJson(file, "repair it, or remove it, which also removes the logins to registries");
}

function contextEngine(name: string, folder: string): ChosenEngine {
  const id = createHash("sha256").update(name).digest("hex");
  const file = join(folder, "contexts", "meta", id, "meta.json");
  if (!existsSync(file)) {
    throw new UserError(
      `There is no Docker context ${name}: ${file} is missing. \`docker context ls\` lists them.`,
    );
  }
  const advice = `recreate the Docker context ${name} with \`docker context create\``;
  const { Endpoints } = readJson(file, advice) as {
    readonly Endpoints?: { readonly docker?: { readonly Host?: string } };
  };
  const host = Endpoints?.docker?.Host;
  if (!host) throw new UserError(`The Docker context ${name} names no host; ${advice}.`);
  const address = parseEngineHost(host);
  const fullHost = address && formatEngineHost(address);
  // The client does not complete a context's address: without a port it uses HTTP's port 80.
  if (fullHost === undefined || host.replace(/\/$/, "") !== fullHost) {
    throw new UserError(
      `The host of the Docker context ${name} must be ${allowedEngineHosts}, but is ${JSON.stringify(host)}; give it in full with \`docker ` +
        `context update ${name} --docker host=${fullHost ?? "HOST"}\`.`,
    );
  }
  const certPath = join(folder, "contexts", "tls", id, "docker");
  const hasTls = address?.kind === "tcp" && existsSync(certPath);
  return { host: fullHost, source: `the context ${name}`, ...(hasTls && { certPath }) };
}

function readJson(file: string, advice: string): object {
  try {
    const value: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (typeof value === "object" && value !== null) return value;
    throw new SyntaxError("it is not a JSON object");
  } catch (error) {
    throw new UserError(`${file} cannot be read (${(error as Error).message}); ${advice}.`);
  }
}
