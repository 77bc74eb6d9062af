/** A Docker engine as a value. A function that talks to Docker receives the engine that it uses. */
import { UserError } from "../system/errors.ts";
import { clientEnvironment, run } from "../system/run.ts";
import { type EngineClient, httpClient } from "./api.ts";
import { chosenEngine } from "./context.ts";
import { defaultHost, engineEnvironment, type EngineHost } from "./host.ts";

export interface Engine {
  /** Its name in the setting `engines`; undefined for the engine of a stack without that setting. */
  readonly name: string | undefined;
  readonly address: EngineHost;
  /** What selected it, for messages, for example `DOCKER_HOST`; undefined for the default, the local socket. */
  readonly source: string | undefined;
  /** The environment variables that direct a child process to it; empty if the environment already does. */
  readonly variables: Readonly<Record<string, string>>;
  readonly client: EngineClient;
}

/** The engines of a stack. The first has the seed and the cluster's network, and builds the images. */
export type Engines = readonly [Engine, ...Engine[]];

/**
 * The engine that the docker client uses. Only the entry points of processes call this.
 *
 * @throws UserError if the environment or the client's configuration selects an invalid one.
 */
export function clientEngine(): Engine {
  const { source, ...address } = chosenEngine(process.env) ?? {
    host: defaultHost,
    source: undefined,
  };
  return { name: undefined, address, source, variables: {}, client: httpClient(address) };
}

/** @param name default: the engine is not an entry of the setting `engines`. */
export function engineAt({ host, certPath }: EngineHost, source: string, name?: string): Engine {
  const address = { host, ...(certPath !== undefined && { certPath }) };
  const variables = engineEnvironment(address);
  return { name, address, source, variables, client: httpClient(address) };
}

/** @param name undefined for the engine of a stack without the setting `engines`. */
export function engineNamed<T extends Engine>(engines: readonly T[], name: string | undefined): T {
  const found = engines.find((engine) => engine.name === name);
  if (found === undefined) throw new Error(`The stack has no engine named ${String(name)}.`);
  return found;
}

/** Lists something on all engines at once, and joins the lists in the order of the engines. */
export async function listOnEach<T>(
  engines: readonly Engine[],
  list: (engine: Engine) => Promise<readonly T[]>,
): Promise<T[]> {
  return (await Promise.all(engines.map((engine) => list(engine)))).flatMap((listed) => listed);
}

/** Returns the engine's version. Throws like {@link EngineClient.request}. */
export async function pingEngine({ client }: Engine, timeout = 30_000): Promise<string> {
  const response = await client.request({ method: "GET", path: "/version", timeout });
  return (response as { readonly Version: string }).Version;
}

/** Milliseconds in which Docker Desktop starts its virtual machine, which it stops when idle. Docker documents up to 10 s. */
const wakeTime = 15_000;

/**
 * The timeout of the first request to an engine, in milliseconds. A socket on which nothing listens fails at once.
 *
 * @param remote that for an engine on another machine.
 */
export function answerTimeOf({ address }: Engine, remote = 8000): number {
  return address.host.startsWith("unix:") ? wakeTime : remote;
}

/** Names the engine, since the error of a request does not say which of several has failed. */
export async function requireEngine(engine: Engine): Promise<void> {
  await pingEngine(engine, answerTimeOf(engine)).catch((error: unknown) => {
    throw new UserError(noAnswerMessage(engine, error));
  });
}

/** What has selected the engine, as the beginning of a sentence. */
export function describeChoice({ source, address }: Engine): string {
  return source === undefined ? "The engine is the local socket's" : `${source} is ${address.host}`;
}

/** @param error the failure of a request. */
export function noAnswerMessage(engine: Engine, error: unknown): string {
  return `${describeChoice(engine)}, but no Docker engine answers there: ${(error as Error).message}`;
}

/** The environment of a child process that uses the engine. */
export function environmentFor({ variables }: Engine): NodeJS.ProcessEnv {
  return { ...process.env, ...variables };
}

/**
 * Like {@link environmentFor}, but always with the engine's address, which makes `default` the client's context. In any
 * other context buildx refuses its builder `default`.
 */
export function buildEnvironmentFor({ address }: Engine): NodeJS.ProcessEnv {
  return { ...process.env, ...engineEnvironment(address) };
}

/** Runs the docker client on the engine, as {@link run} does. */
export function runDocker(
  engine: Engine,
  args: readonly string[],
  timeout?: number,
): Promise<string> {
  return run("docker", args, { timeout, env: clientEnvironment(environmentFor(engine)) });
}
