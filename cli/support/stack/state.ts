/** Reads a stack's state through Pulumi. If that fails, says why and what the user can do. */
import { isAppVolume } from "../../../lib/cluster/observe/leftovers.ts";
import { labelledResources } from "../../../lib/cluster/state/ownResources.ts";
import { readRecordedState, recordedOwner } from "../../../lib/cluster/state/recorded.ts";
import { stackTitle, upCommand } from "../../../lib/host/advice.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { isInstalled } from "../../../lib/host/packageFolder.ts";
import { projectName } from "../../../lib/host/projectFiles.ts";
import { type Owner, projectLabel, stackLabel } from "../../../lib/naming/labels.ts";
import { namePart, namesOf, project, volumesOn } from "../../../lib/naming/names.ts";
import { type RecordedResource, volumeType } from "../../../lib/naming/resourceTypes.ts";
import { passphraseError, passphraseSource } from "./passphrase.ts";
import { readSettings, type StackSettings } from "./settings.ts";
import { isNoStack, reasonIn, runPulumi } from "./stack.ts";
import { hasEmbeddedBackend, newestBackup, stateFile } from "./stateFiles.ts";

/** The project whose clusters the commands work on, as the label `serf.project` has it. */
export function currentProject(): string {
  return isInstalled ? namePart(projectName()) : project;
}

/** What a backend has of a stack. */
export interface StackState {
  /** With their secrets in plain text; none if there is no such stack, or if its state cannot be read. */
  readonly resources: readonly RecordedResource[];
  /** Whether the backend has the stack, and its state can be read. */
  readonly exists: boolean;
  /** Whether the last run was interrupted while it was making something. */
  readonly isInterrupted?: boolean;
  /** Why the state cannot be read, and what to do. */
  readonly fault?: string;
}

export const noState: StackState = { resources: [], exists: false };

/** A stack with its configuration and state. */
export interface Stack extends StackState {
  /** Its name; in the folder of another program that of a cluster, as the label `serf.stack` has it. */
  readonly stack: string;
  readonly env: NodeJS.ProcessEnv;
  readonly settings: StackSettings;
}

export async function readState(stack: string, env: NodeJS.ProcessEnv): Promise<StackState> {
  try {
    return await exportState(env, "--stack", stack);
  } catch (error) {
    if (isNoStack(error)) return noState;
    return { ...noState, fault: await faultOf(stack, reasonIn(error), env) };
  }
}

export async function readStack(
  stack: string,
  env: NodeJS.ProcessEnv,
  needsState = true,
): Promise<Stack> {
  const [settings, state] = await Promise.all([
    readSettings(stack, env),
    needsState ? readState(stack, env) : noState,
  ]);
  return { ...state, stack, env, settings };
}

/** The parts of an export that commands change. */
interface Deployment {
  readonly resources?: readonly RecordedResource[];
  /** What an interrupted run was doing. */
  readonly pending_operations?: readonly unknown[];
}

/** With the secrets, so that a missing or wrong passphrase is noticed first. */
async function exportState(env: NodeJS.ProcessEnv, ...selection: readonly string[]) {
  const args = ["stack", "export", "--show-secrets", ...selection];
  // Null when the disk was full before the first resource was recorded.
  const { deployment } = JSON.parse(await runPulumi(args, env)) as {
    readonly deployment: Deployment | null;
  };
  const { resources = [], pending_operations: pending = [] } = deployment ?? {};
  return { resources, exists: true, isInterrupted: pending.length > 0 };
}

async function faultOf(stack: string, said: string, env: NodeJS.ProcessEnv): Promise<string> {
  const isEmbedded = hasEmbeddedBackend(env);
  const fault = passphraseError(said, passphraseSource(env));
  if (fault === undefined && (!isEmbedded || said.includes("permission denied"))) {
    return `The state of stack ${stack} cannot be read: ${said}`;
  }
  const { what, way } = fault ?? (await damageOf(stack, said));
  return [
    `The state of stack ${stack} ${what}.`,
    "Nothing was changed. What you can do:",
    ...(way === undefined ? [] : [`  - ${way}`]),
    ...(isEmbedded
      ? [
          `  - to start over: npm stop -- --stack ${stack} --yes`,
          "    removes everything with the stack's labels, and moves the state away",
        ]
      : [
          `  - if that is lost permanently: npm run pulumi -- stack rm --force --preserve-config --stack ${stack}`,
          `    forgets the state; after that npm stop -- --stack ${stack} removes what the stack has`,
        ]),
  ].join("\n");
}

/** As of {@link passphraseError}, of a state that Pulumi cannot use. */
async function damageOf(stack: string, said: string) {
  const file = stateFile(stack);
  const backup = await newestBackup(stack);
  const [, json] = /(unexpected end of JSON input|invalid character .*)/.exec(said) ?? [];
  const damage = json === undefined ? `cannot be used: ${said}` : `is not JSON: ${json}`;
  return {
    what: `is damaged: ${file} ${damage}`,
    way: backup && `to continue with Pulumi's backup: cp ${backup} ${file}`,
  };
}

/** The stacks of the project in this backend that have resources. */
export async function stacksThatAreUp(env: NodeJS.ProcessEnv): Promise<string[]> {
  const list = JSON.parse(await runPulumi(["stack", "ls", "--json"], env)) as {
    readonly name: string;
    readonly resourceCount?: number;
  }[];
  return list
    .filter(({ resourceCount }) => resourceCount !== 0)
    .map(({ name }) => name.split("/").at(-1)!);
}

/** Changes parts of what the backend has of a stack. Pulumi takes the backend's lock for it. */
export async function editDeployment(
  { stack, env }: Stack,
  edit: (deployment: Deployment) => Deployment,
): Promise<void> {
  const printed = await runPulumi(["stack", "export", "--stack", stack], env);
  const exported = JSON.parse(printed) as { readonly deployment: Deployment };
  const deployment = { ...exported.deployment, ...edit(exported.deployment) };
  const input = JSON.stringify({ ...exported, deployment });
  await runPulumi(["stack", "import", "--stack", stack], env, { input });
}

/**
 * Refuses a state that cannot be read, and that of a stack that was renamed while it was up. `pulumi stack rename` changes only
 * the state: on the engine and the host, everything keeps the old name.
 */
export function refuseUnusable({ stack, resources, fault }: Stack): void {
  if (fault !== undefined) throw new UserError(fault);
  const { stack: former = stack } = readRecordedState(resources);
  if (former === stack) return;
  throw new UserError(
    `Stack ${stack} was called ${former} when it was brought up, and its resources still have that name. ` +
      `Rename it back: \`npm run pulumi -- stack rename ${former} --stack ${stack}\`. Or recreate it: ` +
      `\`npm stop -- --stack ${stack}\`, then \`npm start -- --stack ${stack}\`.`,
  );
}

export function notUp(stack: string): UserError {
  return new UserError(`${stackTitle(stack)} is not up; ${upCommand(stack)} brings it up.`);
}

/** What belongs to a state, under the name that the stack had when it was brought up. */
export function ownerOf({ stack, resources }: Stack): Owner {
  return recordedOwner({ project: currentProject(), stack }, readRecordedState(resources));
}

/**
 * Tells which volumes outlive a stack: those of apps, and with `retainData` all but those that every `up` makes again. The
 * configuration may be in another clone, so the state counts as well.
 *
 * @param removesAppData whether the user has said that the volumes of apps are removed, which `retainData` overrules.
 */
export function keptVolumes(place: Stack, removesAppData = false): (volume: string) => boolean {
  const { settings, resources } = place;
  const { labels } = ownerOf(place);
  const isOfApp = (volume: string) => isAppVolume(labels, volume);
  const retainsData =
    settings.wants("retainData") ||
    resources.some(
      ({ type, retainOnDelete, id = "" }) => type === volumeType && retainOnDelete && !isOfApp(id),
    );
  const { volumes, lease } = namesOf(labels[projectLabel], labels[stackLabel]);
  const engines = [undefined, ...settings.engines.map(({ name }) => name)];
  const made = [lease, ...engines.map((engine) => volumesOn(volumes, engine).config)];
  return (volume) => (retainsData ? !made.includes(volume) : isOfApp(volume) && !removesAppData);
}

/**
 * What the state of another program's selected stack has of a cluster. Its resources have the names that they would have in a
 * stack of their own.
 *
 * @param cluster the value of its label `serf.stack`.
 */
export async function readProgramState(cluster: string): Promise<StackState> {
  const state = await exportState(process.env).catch((error: unknown) => {
    throw new UserError(`The state of this program cannot be read: ${reasonIn(error)}`);
  });
  const own = labelledResources(state.resources, cluster);
  if (own.length === 0) {
    throw new UserError(
      `The selected stack has no cluster ${cluster}; select the one that has it with \`pulumi stack select\`.`,
    );
  }
  return { ...state, resources: own };
}
