/** The destroy steps that no provider performs. Delete commands run them, so they work with plain `pulumi destroy`. */
import { type Engine, type Engines, listOnEach } from "../../docker/engine.ts";
import type { FoundContainer, FoundVolume } from "../../docker/found.ts";
import type { NamedEngine } from "../../docker/host.ts";
import {
  findContainers,
  isManagedContainer,
  listNetworks,
  listOwnContainers,
  listVolumes,
} from "../../docker/inventory.ts";
import { removeIfExists } from "../../docker/requests.ts";
import { enginesFrom } from "../../docker/storedEngines.ts";
import { UserError } from "../../system/errors.ts";
import { printNote } from "../../output/printable.ts";
import { CommandError, run } from "../../system/run.ts";
import {
  appRole,
  isAppRole,
  type Labels,
  projectLabel,
  proxyRole,
  roleLabel,
  stackLabel,
  stateLabel,
} from "../../naming/labels.ts";
import { isWorkloadAgentVolume, namesFromLabels, volumesOn } from "../../naming/names.ts";
import { findBlockingContainers } from "../containers/guests.ts";
import { agentContainers, agentContainersOn, removeContainers } from "../containers/lifecycle.ts";
import type { HostAgentIdentity } from "../hostAgent/hostAgent.ts";
import { findListeners } from "./listeners.ts";
import { removeMembers } from "./sharedCluster.ts";

export interface TeardownInput {
  readonly labels: Labels;
  readonly engines: Engines;
  /** Whether the agents' data volume is retained. Default: true, for a state that does not record it. */
  readonly retainData?: boolean;
  /** The Pulumi stack that contains the cluster. Default: the stack named in the labels. */
  readonly pulumiStack?: string;
}

export type StoredTeardownInput = Omit<TeardownInput, "engines"> & {
  readonly engines?: readonly NamedEngine[];
};

/** @param only as for {@link enginesFrom}. */
export function teardownInputFrom(stored: StoredTeardownInput, only: Engine): TeardownInput {
  return { ...stored, engines: enginesFrom(stored.engines, only) };
}

/** The first step of a destroy, for states that have no resource for it. */
type PrepareDestroy = (input: TeardownInput) => Promise<void>;

/** @throws UserError if a container that Pulumi does not manage would make the destroy fail halfway. */
export async function refuseBlockingContainers(input: TeardownInput): Promise<void> {
  const { labels, engines, pulumiStack = labels[stackLabel] } = input;
  const guests = await listOnEach(engines, (engine) => guestsOn(engine, input));
  if (guests.length === 0) return;
  // A Pulumi program may have its own containers on the network. Pulumi deletes them later in the same destroy.
  const state = await exportedState(pulumiStack);
  const blocking = guests.filter(({ id }) => !state?.includes(id));
  if (blocking.length === 0) return;
  const adviceList = blocking.map(({ advice }) => `  - ${advice}\n`).join("");
  if (state === undefined) {
    printNote(
      `Unless Pulumi manages these containers, the destroy is going to fail:\n${adviceList}`,
    );
    return;
  }
  throw new UserError(
    `The cluster was not removed, since other containers use its network or its volumes:\n${adviceList}` +
      "Then run `pulumi destroy` again.",
  );
}

async function guestsOn(engine: Engine, { labels, retainData = true }: TeardownInput) {
  const names = namesFromLabels(labels);
  const { config, data } = volumesOn(names.volumes, engine.name);
  const removedVolumes = [config, ...(retainData ? [] : [data])];
  const [networks, volumes] = await Promise.all([listNetworks(engine), listVolumes(engine)]);
  const ownedNames = (objects: readonly FoundVolume[]) =>
    filterOwned(objects, labels).map(({ name }) => name);
  const removed = {
    networks: ownedNames(networks),
    volumes: ownedNames(volumes).filter((name) => removedVolumes.includes(name)),
  };
  return await findBlockingContainers(engine, removed, labels, "is removed with the stack");
}

/** The stack's state as JSON; undefined if Pulumi is not on the `PATH`, or cannot export it. */
async function exportedState(stack: string): Promise<string | undefined> {
  const args = ["stack", "export", "--non-interactive", "--stack", stack];
  return await run("pulumi", args, { timeout: 60_000 }).catch((error: unknown) => {
    if (!(error instanceof CommandError)) throw error;
    return undefined;
  });
}

/** The input of the step that removes the members on one engine. */
export interface DissolveInput extends Pick<TeardownInput, "labels" | "retainData"> {
  /** The configuration volume that those members read. */
  readonly volume: string;
  /** Identifies the host agent, if the stack can have one that is a process. Default: another step stops it. */
  readonly host?: HostAgentIdentity;
}

/** Removes the members that read a configuration volume, all at once. They leave the cluster only if that matters. */
export async function removeAgentsUsingVolume(
  engine: Engine,
  { labels, volume, host, retainData = true }: DissolveInput,
  prepareDestroy: PrepareDestroy,
): Promise<void> {
  const names = namesFromLabels(labels);
  const readers = new Set((await findContainers(engine, { volume: [volume] })).map(({ id }) => id));
  const agents = await agentContainers(engine, labels);
  const leaving = agents.filter(({ id }) => readers.has(id));
  // Otherwise an `up` is removing an engine, or has moved the members to other volumes.
  const isDestroy = volume === names.volumes.config && leaving.length === agents.length;
  // A state may lack the earlier step that prepares the destroy, as after a first `up` that has failed.
  if (isDestroy) await prepareDestroy({ labels, engines: [engine] });
  const listeners = isDestroy ? await findListeners(engine, leaving, names.host) : undefined;
  // A killed agent may not have written its snapshot, from which the next one with that data starts.
  const mode = retainData || (listeners?.exist ?? true) ? "leave" : "kill";
  await removeMembers(engine, leaving, { host, mode, witnesses: listeners?.witnesses ?? [] });
  if (!isDestroy) return;
  const remaining = await listOwnContainers(engine, labels);
  const runs = (role: string) =>
    remaining.some(({ isRunning, labels }) => isRunning && labels[roleLabel] === role);
  // A destroy deletes the apps and their proxies before the members. If both run, Pulumi is replacing this step.
  if (!runs(appRole) || !runs(proxyRole))
    await removeContainers(engine, disposableAmong(remaining));
}

/** Like {@link removeAgentsUsingVolume}, on all engines. Only called by states of formats 1 and 2. */
export async function removeAllAgents(
  { labels, engines }: TeardownInput,
  prepareDestroy: PrepareDestroy,
): Promise<void> {
  await prepareDestroy({ labels, engines });
  await Promise.all(
    engines.map(async (engine) => removeContainers(engine, await agentContainers(engine, labels))),
  );
}

/**
 * Removes the containers and networks that still carry this state's identity after Pulumi has deleted every recorded
 * resource. The next state has a different identity, and would refuse to deploy while they exist.
 */
export async function removeUnrecorded(input: TeardownInput): Promise<void> {
  const { labels, engines, retainData = true } = input;
  // Without an identity, ownership cannot be proven.
  if (labels[stateLabel] === undefined) return;
  const agents = await agentContainersOn(engines, labels);
  // An `up` deletes this step as well, if the members become services.
  if (agents.some(({ isRunning }) => isRunning)) return;
  await Promise.all(
    engines.map(async (engine) => {
      await removeContainers(engine, disposableAmong(await listOwnContainers(engine, labels)));
      if (!retainData) await removeWorkloadAgentVolumes(engine, labels);
    }),
  );
  for (const { id } of filterOwned(await listNetworks(engines[0]), labels))
    await removeIfExists(engines[0], `/networks/${id}`);
}

async function removeWorkloadAgentVolumes(engine: Engine, labels: Labels): Promise<void> {
  for (const { name } of filterOwned(await listVolumes(engine), labels))
    if (isWorkloadAgentVolume(labels, name, engine.name))
      await removeIfExists(engine, `/volumes/${name}`);
}

/** The containers that Pulumi creates, except those in which an app has run. */
function disposableAmong(containers: readonly FoundContainer[]): FoundContainer[] {
  const isDisposable = ({ labels, state }: FoundContainer) =>
    state === "created" || !isAppRole(labels[roleLabel]);
  return containers.filter(isManagedContainer).filter(isDisposable);
}

function filterOwned<T extends FoundVolume>(objects: readonly T[], labels: Labels): T[] {
  const keys = [projectLabel, stackLabel, stateLabel] as const;
  return objects.filter((object) => keys.every((key) => object.labels[key] === labels[key]));
}
