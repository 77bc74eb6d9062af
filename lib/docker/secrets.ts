/** The secrets that a container was given, to mask them in its output. */
import { type Mask, maskOf } from "../output/masking.ts";
import { EngineError } from "./api.ts";
import { getFiles } from "./archive.ts";
import type { Engine } from "./engine.ts";
import { inspectIfExists } from "./requests.ts";

/** Where the secrets of a container are, as with Docker Compose and Swarm. */
export const secretsFolder = "/run/secrets";

export function secretPath(name: string): string {
  return `${secretsFolder}/${name}`;
}

/** The variable of a container that lists, with spaces, the variables from env files whose values are masked. */
export const maskedVariables = "SERF_SECRET_VARIABLES";

/** A list that is too long for one variable continues in others, whose names end with `_2`, `_3` and so on. */
export const isMaskList = (name: string): boolean => name.startsWith(maskedVariables);

/** @param variables a container's, as `NAME=value`. */
export function maskedValues(variables: readonly string[]): string[] {
  const values = new Map(
    variables.map((variable) => variable.split(/=(.*)/s, 2) as [string, string]),
  );
  const names = [...values].flatMap(([name, list]) => (isMaskList(name) ? list.split(" ") : []));
  return names.flatMap((name) => values.get(name) ?? []);
}

/** Has the gossip keys and the RPC token in a member's container, where a workload or a handler may print them. */
const agentFolder = "/etc/serf/config";

/**
 * The values of a container's secrets, whether it runs or not. The configuration may have newer values, and most
 * commands do not decrypt it. The engine does not return the secrets of a Swarm's task.
 */
export async function secretsIn(engine: Engine, container: string): Promise<string[]> {
  const [own, ofAgent, variables] = await Promise.all([
    getFiles(engine, container, secretsFolder),
    getFiles(engine, container, agentFolder),
    maskedValuesIn(engine, container),
  ]);
  const keys = ofAgent
    .filter(({ path }) => /\/(keyring|rpc-token)$/.test(path))
    .flatMap(({ content }) => content.toString().match(/[\w+/=-]+/g) ?? []);
  return [...own.map(({ content }) => content.toString()), ...keys, ...variables];
}

/** Unlike its files, the engine also returns these for a Swarm's task. */
export async function maskedValuesIn(engine: Engine, container: string): Promise<string[]> {
  return maskedValues((await inspectIfExists(engine, container))?.Config.Env ?? []);
}

export async function containerMask(engine: Engine, container: string): Promise<Mask> {
  try {
    return maskOf(await secretsIn(engine, container));
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    return withholding(error.reason);
  }
}

/** If the secrets cannot be read, any output could be one, so the reason replaces it. */
export function withholding(reason: string): Mask {
  return (text) => text && `[not shown, because the secrets to mask could not be read: ${reason}]`;
}
