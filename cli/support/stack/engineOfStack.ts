import { existsSync } from "node:fs";
import { isInOtherProgram } from "../../../lib/host/usage.ts";
import { labelsOf, stateLabel } from "../../../lib/naming/labels.ts";
import { project, namesOf } from "../../../lib/naming/names.ts";
import { statesOf, whose } from "../../../lib/cluster/observe/leftovers.ts";
import { pingEngine } from "../../../lib/docker/api.ts";
import { chosenEngine, hostSource } from "../../../lib/docker/context.ts";
import {
  allowedEngineHosts,
  type EngineHost,
  engineEnvironment,
  formatEngineHost,
  parseEngineHost,
} from "../../../lib/docker/host.ts";
import { listContainers, listVolumes } from "../../../lib/docker/inventory.ts";
import { onEngine } from "../../../lib/docker/scope.ts";
import { backendName, isSameBackend } from "../../../lib/host/backend.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { printNote } from "../../../lib/host/printable.ts";
import { firstAnswer } from "../../../lib/host/run.ts";
import { configFile, yamlText } from "../../../lib/host/projectFiles.ts";
import type { StackSettings } from "./settings.ts";
import { ownerOf, type Stack } from "./state.ts";

/**
 * Points this process and its children at the Docker engine in the stack's configuration, or at the first that responds
 * if there are several. Without a configured engine, the Docker client's default applies.
 */
export async function useEngineOf(stack: string, settings: StackSettings): Promise<void> {
  const { engines } = settings;
  // While one engine is down, the commands use another.
  const named = await firstAnswer(engines, async (candidate) => {
    await onEngine(candidate, () => pingEngine(3000));
    return candidate;
  }).catch(() => engines[0]);
  const engine = named ?? configuredEngine(settings);
  if (engine !== undefined) {
    const source = named === undefined ? "dockerHost" : `The engine ${named.name}`;
    Object.assign(process.env, engineEnvironment(engine));
    process.env[hostSource] = `${source} of stack ${stack}`;
  }
  const hosts = [chosenEngine()?.host, ...engines.map(({ host }) => host)];
  if (hosts.some((host) => host?.startsWith("ssh:"))) {
    process.env["PULUMI_PARALLEL"] ||= String(sshParallelism);
  }
}

/**
 * How many resources Pulumi works on at once over SSH. Each has a connection of its own, and an SSH server with
 * default settings (`MaxStartups 10:30:100`) refuses some as soon as ten are being established.
 */
const sshParallelism = 8;

/** Whether a stack's file configures a Docker engine. Reads the file directly: Pulumi may not be installed yet. */
export function namesEngine(stack: string): boolean {
  const file = configFile(stack);
  const text = existsSync(file) ? yamlText(file) : undefined;
  return new RegExp(`^\\s*["']?${project}:(dockerHost|engines)\\b`, "m").test(text ?? "");
}

function configuredEngine(settings: StackSettings): EngineHost | undefined {
  const host = settings.value("dockerHost");
  if (host === undefined) return undefined;
  const address = parseEngineHost(host);
  if (address === undefined) {
    throw new UserError(`dockerHost is "${host}", allowed is ${allowedEngineHosts}.`);
  }
  return { host: formatEngineHost(address), certPath: settings.value("dockerCertPath") };
}

export async function requireEngine(): Promise<void> {
  await pingEngine(8000).catch((error: unknown) => {
    const { source, host } = chosenEngine() ?? { source: "The engine", host: "the local socket's" };
    throw new UserError(
      `${source} is ${host}, but no Docker engine answers there: ${(error as Error).message}`,
    );
  });
}

/** Warns on standard error if the displayed cluster belongs to somebody else's stack of the same name. */
export async function warnIfForeignCluster({ stack, env }: Stack): Promise<void> {
  if (isInOtherProgram()) return;
  const { lease: ownershipRecord } = namesOf(project, stack);
  const [state] = statesOf((await listVolumes()).filter(({ name }) => name === ownershipRecord));
  if (state?.backend === undefined || isSameBackend(state.backend, backendName(env))) return;
  printNote(`This is ${whose(stack, state)}, which is not the current state.`);
}

/**
 * Ensures that a command with effects does not reach somebody else's stack of the same name. A cluster created before
 * states had identities is assumed to be the user's.
 *
 * @param outcome the beginning of the error message.
 */
export async function requireOwnCluster(
  target: Stack,
  outcome = "Nothing was sent",
): Promise<void> {
  const { stack, stateError } = target;
  // Without the state, the cluster's owner cannot be determined.
  if (stateError !== undefined) return;
  const { labels } = ownerOf(target);
  const states = statesOf(await listContainers(labelsOf(project, stack)));
  const foreign = states.find(
    ({ identity }) => identity !== undefined && identity !== labels[stateLabel],
  );
  if (foreign === undefined) return;
  throw new UserError(
    `${outcome}: the cluster here is ${whose(stack, foreign)}, which is not the current state. Name your own ` +
      "stack with `--stack NAME`, or run this where that state is.",
  );
}
