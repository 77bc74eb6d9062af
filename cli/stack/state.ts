/** Reads and edits a stack's state through Pulumi. */
import { deployedEngine, readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import type { Engine, Engines } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/system/errors.ts";
import { withoutProject } from "../../lib/pulumi/organization.ts";
import { CommandError } from "../../lib/system/run.ts";
import type { RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { keepingStackFile } from "../backend/salt.ts";
import { readSettings, type StackSettings } from "./settings.ts";
import { isNoStack, reasonIn, runPulumi } from "../backend/runPulumi.ts";
import { explainStateError } from "./stateErrors.ts";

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
