import { existsSync } from "node:fs";
import { clientEngine, engineAt, pingEngine } from "../../lib/docker/engine.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { ofAnyState, stateLabel } from "../../lib/naming/labels.ts";
import { project, namesOf } from "../../lib/naming/names.ts";
import { statesOf, describeOwner } from "../../lib/cluster/observe/leftovers.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { allowedEngineHosts } from "../../lib/docker/host.ts";
import { listContainers, listVolumes } from "../../lib/docker/inventory.ts";
import { listedEngine } from "../../lib/docker/storedEngines.ts";
import { byUsage } from "../../lib/output/advice.ts";
import { backendName, hasOrganizations, isSameBackend } from "../../lib/pulumi/backend.ts";
import { UserError } from "../../lib/system/errors.ts";
import { printNote } from "../../lib/output/printable.ts";
import { firstAnswer } from "../../lib/system/run.ts";
import { decodedText } from "../../lib/system/localFiles.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import type { ImageNeeds } from "../setup/toolchain.ts";
import type { StackSettings } from "./settings.ts";
import { ownerOf } from "./owner.ts";
import { readState, type Stack } from "./state.ts";

type StackEngines = Pick<Stack, "engines" | "engine">;

/**
 * The Docker engines in a stack's configuration, or else the docker client's.
 *
 * @param isOffline whether no engine may be contacted.
 */
export async function enginesOf(
  stack: string,
  settings: StackSettings,
  isOffline = false,
): Promise<StackEngines> {
  const [first, ...others] = settings.engines.map(listedEngine);
  if (first === undefined) {
    const { dockerHost: host, dockerCertPath: certPath } = settings;
    const written = settings.textOf("dockerHost");
    if (written !== undefined && host === undefined)
      throw new UserError(`dockerHost must be ${allowedEngineHosts}, but is "${written}".`);
    const engine = host
      ? engineAt({ host, certPath }, `dockerHost of stack ${stack}`)
      : clientEngine();
    return { engines: [engine], engine };
  }
  const engines = [first, ...others] as const;
  if (isOffline) return { engines, engine: first };
  // While one engine is down, the commands use another.
  const answering = await firstAnswer(engines, async (engine) => {
    await pingEngine(engine, 3000);
    return engine;
  }).catch(() => undefined);
  return { engines, engine: answering ?? first };
}

/** A recorded command of an early state format does not have its engine in its environment, so Pulumi passes it on. */
export function pulumiEnvironment(
  env: NodeJS.ProcessEnv,
  { engine, engines }: StackEngines,
): NodeJS.ProcessEnv {
  const usesSsh = engines.some(({ address }) => address.host.startsWith("ssh:"));
  const isLimited = usesSsh && !env["PULUMI_PARALLEL"];
  return {
    ...env,
    ...engine.variables,
    ...(isLimited && { PULUMI_PARALLEL: String(sshParallelism) }),
  };
}

/**
 * How many resources Pulumi works on at once over SSH. Each has a connection of its own, and an SSH server with
 * default settings (`MaxStartups 10:30:100`) refuses some as soon as ten are being established.
 */
const sshParallelism = 8;

/** Whether a stack's files may configure a Docker engine or base images. Reads the file directly: Pulumi may not be installed yet. */
export function namesEngineOrImages(stack: string): boolean {
  const texts = ["Pulumi.yaml", stackFileOf(stack)].filter(existsSync).map(decodedText);
  return new RegExp(
    `^\\s*["']?(docker:(host|context)|${project}:(extends|dockerHost|engines|builderImage|runtimeImage))\\b`,
    "m",
  ).test(texts.join("\n"));
}

/** Setup must not pull from Docker Hub what the settings take from a mirror. */
export function imageNeeds(settings: StackSettings, bringsUp: boolean): ImageNeeds {
  return {
    haproxy: bringsUp && settings.balancer !== undefined && !settings.balancer.image,
    replaced: (["builderImage", "runtimeImage"] as const).filter(settings.isSet),
  };
}

/** Warns on standard error if the displayed cluster belongs to somebody else's stack of the same name. */
export async function warnIfForeignCluster({ stack, env, engine }: Stack): Promise<void> {
  if (isInOtherProgram()) return;
  const { ownership: ownershipRecord } = namesOf(project, stack);
  const [state] = statesOf(
    (await listVolumes(engine)).filter(({ name }) => name === ownershipRecord),
  );
  if (state?.backend === undefined) return;
  if (isSameBackend(state.backend, backendName(env))) {
    if (!hasOrganizations(env)) return;
    // Each organization can have a stack of this name, so only the state's identity tells them apart.
    const { resources, stateError } = await readState(stack, env, false);
    if (stateError !== undefined || readRecordedState(resources).identity === state.identity)
      return;
  }
  printNote(`This is ${describeOwner(stack, state)}, which is not the current state.`);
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
  const { stack, stateError, engine } = target;
  // Without the state, the cluster's owner cannot be determined.
  if (stateError !== undefined) return;
  const { labels } = ownerOf(target);
  const states = statesOf(await listContainers(engine, ofAnyState(labels)));
  const foreign = states.find(
    ({ identity }) => identity !== undefined && identity !== labels[stateLabel],
  );
  if (foreign === undefined) return;
  throw new UserError(
    `${outcome}: the cluster here is ${describeOwner(stack, foreign)}, which is not the current state. ` +
      `${byUsage("Name your own stack with `--stack NAME`", "Select your own stack with `pulumi stack select`")}, or run this where that state is.`,
  );
}
