/** Reads a stack's state through Pulumi. If that fails, says why and what the user can do. */
import { join } from "node:path";
import { isDataVolume } from "../../lib/cluster/observe/leftovers.ts";
import { otherProjectError } from "../../lib/cluster/state/otherProject.ts";
import {
  deployedEngine,
  readRecordedState,
  recordedOwner,
} from "../../lib/cluster/state/recorded.ts";
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import type { Engine, Engines } from "../../lib/docker/engine.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { ownCommand, scriptLine, stackTitle, upCommand } from "../../lib/output/advice.ts";
import { passphraseVariable } from "../../lib/pulumi/emptyPassphrase.ts";
import { UserError } from "../../lib/system/errors.ts";
import { withoutProject } from "../../lib/pulumi/organization.ts";
import { projectName } from "../../lib/pulumi/projectFiles.ts";
import { CommandError } from "../../lib/system/run.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import type { Owner } from "../../lib/naming/labels.ts";
import { namePart, namesFromLabels, project, volumesOn } from "../../lib/naming/names.ts";
import { type RecordedResource, volumeType } from "../../lib/naming/resourceTypes.ts";
import { privateVolumeOf } from "../../lib/naming/volumes.ts";
import { withTemporaryFolder } from "../../lib/system/writtenFiles.ts";
import { exposedStateError, passphraseError, passphraseSource } from "../backend/passphrase.ts";
import { keepingStackFile } from "../backend/salt.ts";
import { readSettings, type StackSettings } from "./settings.ts";
import { isNoStack, reasonIn, runPulumi } from "../backend/runPulumi.ts";
import { hasEmbeddedBackend, newestBackup, stateFile } from "../backend/stateFiles.ts";

/** The project whose clusters the commands work on, as the label `serf.project` has it. */
export function currentProject(): string {
  return isInOtherProgram() ? namePart(projectName()) : project;
}

/** A stack's state in the backend. */
export interface StackState {
  /** The resources, with secrets in plain text unless the command skips them. Empty if the stack is missing or its state is unreadable. */
  readonly resources: readonly RecordedResource[];
  /** Whether the backend has the stack, and its state can be read. */
  readonly exists: boolean;
  /** Whether the last run was interrupted with pending operations. */
  readonly isInterrupted?: boolean;
  /** Why the state cannot be read, and what to do. */
  readonly stateError?: string;
}

export const noState: StackState = { resources: [], exists: false };

/** A stack with its configuration and state. */
export interface ConfiguredStack extends StackState {
  /** The stack's name; in an installed package, the cluster's `serf.stack` label. */
  readonly stack: string;
  readonly env: NodeJS.ProcessEnv;
  readonly settings: StackSettings;
  /** In another program, the cluster's part of the names of its resources, if the command `needsArguments`. Default: none. */
  readonly resourcePrefix?: string;
}

/** A stack with its Docker engines. */
export interface Stack extends ConfiguredStack {
  readonly engines: Engines;
  /** The first of them that answers. */
  readonly engine: Engine;
}

export async function readState(
  stack: string,
  env: NodeJS.ProcessEnv,
  decrypts = true,
): Promise<StackState> {
  try {
    return await exportState(env, "--stack", stack, ...(decrypts ? ["--show-secrets"] : []));
  } catch (error) {
    if (isNoStack(error)) return noState;
    // That says nothing about the state, so no command may offer to start over.
    if (error instanceof CommandError && error.hasTimedOut) {
      throw new UserError(
        `Pulumi did not read the state of stack ${stack} in time. Nothing was changed; run the command again.`,
      );
    }
    return { ...noState, stateError: await explainStateError(stack, reasonIn(error), env) };
  }
}

export async function readStack(
  stack: string,
  env: NodeJS.ProcessEnv,
  { needsState = true, decrypts = true, ignoresProviderEngine = false } = {},
): Promise<ConfiguredStack> {
  const [settings, state] = await Promise.all([
    readSettings(stack, env),
    needsState ? readState(stack, env, decrypts) : noState,
  ]);
  if (ignoresProviderEngine) return { ...state, stack, env, settings };
  const readDeployed = async () =>
    deployedEngine((needsState ? state : await readState(stack, env, false)).resources);
  return { ...state, stack, env, settings: await settings.withProviderEngine(readDeployed) };
}

/** The parts of an export that commands change. */
interface Deployment {
  readonly resources?: readonly RecordedResource[];
  /** What an interrupted run was doing. */
  readonly pending_operations?: readonly unknown[];
}

async function exportState(env: NodeJS.ProcessEnv, ...flags: readonly string[]) {
  const args = ["stack", "export", ...flags];
  // Null when the disk was full before the first resource was recorded.
  const { deployment } = JSON.parse(await runPulumi(args, env)) as {
    readonly deployment: Deployment | null;
  };
  const { resources = [], pending_operations: pending = [] } = deployment ?? {};
  return { resources, exists: true, isInterrupted: pending.length > 0 };
}

/**
 * Encrypts a value with the state's secrets provider, into a temporary file. An export would accept any passphrase for a
 * state that has no secrets yet.
 *
 * @returns Pulumi's error; empty if there is none.
 */
async function tryPassphrase(stack: string, env: NodeJS.ProcessEnv): Promise<string> {
  const set = ["config", "set", "--secret", "any:key", "value", "--stack", stack];
  return await withTemporaryFolder((folder) =>
    runPulumi([...set, "--config-file", join(folder, "config.yaml")], env).then(() => "", reasonIn),
  );
}

export async function refuseWrongPassphrase({ stack, env }: ConfiguredStack): Promise<void> {
  const reason = await tryPassphrase(stack, env);
  if (passphraseError(reason, passphraseSource(env)) === undefined) return;
  throw new UserError(await explainStateError(stack, reason, env));
}

async function explainStateError(
  stack: string,
  reason: string,
  env: NodeJS.ProcessEnv,
): Promise<string> {
  const isEmbedded = hasEmbeddedBackend(env);
  const passphraseProblem = passphraseError(reason, passphraseSource(env));
  if (passphraseProblem === undefined && (!isEmbedded || reason.includes("permission denied"))) {
    return `The state of stack ${stack} cannot be read: ${reason}`;
  }
  if (!isEmbedded && (await tryPassphrase(stack, { ...env, [passphraseVariable]: "" })) === "")
    return exposedStateError(stack);
  const { what, advice } = passphraseProblem ?? describeDamage(stack, reason);
  return [
    `The state of stack ${stack} ${what}.`,
    "Nothing was changed. What you can do:",
    ...(advice === undefined ? [] : [`  - ${advice}`]),
    ...(isEmbedded
      ? [
          `  - to start over: ${scriptLine("stop", `--stack ${stack} --yes`)}`,
          "    removes everything with the stack's labels, and moves the state away",
        ]
      : [
          `  - if that is lost permanently: ${scriptLine("pulumi", `stack rm --force --preserve-config --stack ${stack}`)}`,
          `    forgets the state; after that ${scriptLine("stop", `--stack ${stack}`)} removes what the stack has`,
        ]),
  ].join("\n");
}

/** Describes a state that Pulumi cannot use, in the same shape as {@link passphraseError}. */
function describeDamage(stack: string, reason: string) {
  const file = stateFile(stack);
  const backup = newestBackup(stack);
  const [, json] = /(unexpected end of JSON input|invalid character .*)/.exec(reason) ?? [];
  const damage = json === undefined ? `cannot be used: ${reason}` : `is not JSON: ${json}`;
  return {
    what: `is damaged: ${file} ${damage}`,
    advice: backup && `to continue with Pulumi's backup: cp ${backup} ${file}`,
  };
}

interface ListedStack {
  readonly name: string;
  /** Whether it is selected. */
  readonly current: boolean;
  readonly resourceCount?: number;
}

export async function listStacks(env: NodeJS.ProcessEnv): Promise<ListedStack[]> {
  return JSON.parse(await runPulumi(["stack", "ls", "--json"], env)) as ListedStack[];
}

/** The stacks of the project in this backend that have resources. Those outside the default organization are `ORG/NAME`. */
export async function stacksThatAreUp(env: NodeJS.ProcessEnv): Promise<string[]> {
  return (await listStacks(env))
    .filter(({ resourceCount }) => resourceCount !== 0)
    .map(({ name }) => withoutProject(name));
}

/** Reads the state again, without the time that its secrets take. */
export async function stillHasResources({ stack, env }: ConfiguredStack): Promise<boolean> {
  return readRecordedState((await exportState(env, "--stack", stack)).resources).hasResources;
}

/** Edits a stack's state. Pulumi locks the backend for the import. */
export async function editDeployment(
  { stack, env }: Pick<Stack, "stack" | "env">,
  edit: (deployment: Deployment) => Deployment,
): Promise<void> {
  const printed = await runPulumi(["stack", "export", "--stack", stack], env);
  const exported = JSON.parse(printed) as { readonly deployment: Deployment };
  const deployment = { ...exported.deployment, ...edit(exported.deployment) };
  const input = JSON.stringify({ ...exported, deployment });
  const args = ["stack", "import", "--stack", stack];
  await keepingStackFile(stack, env, () => runPulumi(args, env, { input }));
}

/**
 * Refuses a state that cannot be read, and that of a stack that was renamed while it was up. `pulumi stack rename` changes only
 * the state: on the engine and the host, everything keeps the old name.
 */
export function refuseUnusable({ stack, resources, stateError }: Stack): void {
  if (stateError !== undefined) throw new UserError(stateError);
  const { stack: previousName = stack } = readRecordedState(resources);
  if (previousName === stack) return;
  throw new UserError(
    `Stack ${stack} was called ${previousName} when it was brought up, and its resources still have that name. ` +
      `Rename it back: ${ownCommand("pulumi", `stack rename ${previousName} --stack ${stack}`)}. Or recreate it, without its data: ` +
      `${ownCommand("stop", `--stack ${stack}`)}, then ${ownCommand("start", `--stack ${stack}`)}.`,
  );
}

/** The state's passphrase may be that of the other project too, and is not needed to see that. */
export async function refuseOtherProject(
  stack: string,
  env: NodeJS.ProcessEnv,
  state: StackState,
): Promise<void> {
  const { resources } = state.stateError === undefined ? state : await readState(stack, env, false);
  const error = otherProjectError(readRecordedState(resources));
  if (error !== undefined) throw new UserError(error);
}

/** Pulumi exports such a state, but answers anything else with a stack trace and "snapshot integrity failure". */
export function refuseInvalid({ stack, resources }: ConfiguredStack): void {
  const earlier = new Set<string>();
  for (const { urn, parent, dependencies = [], deletedWith } of resources) {
    const missing = [parent, ...dependencies, deletedWith].find(
      (other) => other && !earlier.has(other),
    );
    earlier.add(urn);
    if (missing === undefined) continue;
    throw new UserError(
      `The state of stack ${stack} is invalid: ${partsOf(urn).name} refers to ${partsOf(missing).name}, which is ` +
        `missing or out of order. Run ${ownCommand("pulumi", `state repair --yes --stack ${stack}`)}, and then this command again.`,
    );
  }
}

export function notUpError(stack: string): UserError {
  return new UserError(`${stackTitle(stack)} is not up; ${upCommand(stack)} brings it up.`);
}

/** The owner of a state's objects, under the name that the stack had when it was brought up. */
export function ownerOf({ stack, resources }: ConfiguredStack): Owner {
  return recordedOwner({ project: currentProject(), stack }, readRecordedState(resources));
}

/**
 * Returns a predicate for the volumes that outlive a stack: those of apps and workloads, and with `retainData` all volumes except those
 * that every `up` recreates. The state counts too, because the configuration may be in another clone.
 *
 * @param removesData whether the user asked to remove the former; `retainData` overrides this.
 */
export function keptVolumes(
  target: ConfiguredStack,
  removesData = false,
): (volume: string) => boolean {
  const { settings, resources } = target;
  const { labels } = ownerOf(target);
  const holdsData = (volume: string) => isDataVolume(labels, volume);
  const retainsData =
    settings.retainData ||
    resources.some(
      ({ type, retainOnDelete, id = "" }) =>
        type === volumeType && retainOnDelete && !holdsData(id),
    );
  const { volumes, ownership: ownershipRecord } = namesFromLabels(labels);
  const engines = [undefined, ...settings.engines.map(({ name }) => name)];
  const recreated = [
    ownershipRecord,
    ...engines.map((engine) => volumesOn(volumes, engine).config),
    ...engines.map((engine) => privateVolumeOf(volumesOn(volumes, engine))),
  ];
  return (volume) =>
    retainsData ? !recreated.includes(volume) : holdsData(volume) && !removesData;
}

/**
 * Reads a cluster's part of the state of another program's selected stack.
 *
 * @param cluster the cluster's `serf.stack` label.
 */
export async function readProgramState(cluster: string): Promise<StackState> {
  const state = await readSelectedState();
  const clusterResources = resourcesOfCluster(state.resources, cluster);
  if (clusterResources.length === 0) {
    throw new UserError(
      `The selected stack has no cluster ${cluster}; select the one that has it with \`pulumi stack select\`.`,
    );
  }
  return { ...state, resources: clusterResources };
}

/** The whole state of another program's selected stack. */
export function readSelectedState(): Promise<StackState> {
  return exportState(process.env, "--show-secrets").catch((error: unknown) => {
    throw new UserError(`The state of this program cannot be read: ${reasonIn(error)}`);
  });
}
