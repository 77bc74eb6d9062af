/**
 * The changes that the program makes outside of resources, because they must happen before Pulumi plans. Only an `up`
 * makes them, while it holds the backend's lock. A preview lists them, and a refresh does nothing.
 */
import * as pulumi from "@pulumi/pulumi";
import { withCrashLoopsDown } from "../../lib/cluster/containers/crashLoops.ts";
import { describeObjects, removeObjects } from "../../lib/cluster/observe/leftovers.ts";
import { retryUnstarted, findUnstarted } from "../../lib/cluster/containers/lifecycle.ts";
import { readUsedAddresses, reserve } from "../../lib/cluster/observe/taken.ts";
import { findUnrecorded, type StackObjects } from "../../lib/cluster/observe/unrecorded.ts";
import { provideAttributesImage } from "../../lib/cluster/data/backup/attributes.ts";
import {
  readJournal,
  settledNote,
  settleRestore,
  unsettledNote,
} from "../../lib/cluster/data/backup/journal.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import type { Inventory } from "../../lib/docker/found.ts";
import { pinNamedImages } from "../../lib/docker/images/pinned.ts";
import type { Owner } from "../../lib/naming/labels.ts";
import { readRunningAgent } from "../../lib/serf/process.ts";
import { agentIn, stopStackAgent } from "../../lib/serf/stackAgent.ts";
import { mergeUsedAddresses } from "../../lib/settings/allocate.ts";
import type { Settings } from "../../lib/settings/types.ts";
import type { WantedStack } from "./model/stackPlan.ts";
import type { Layer } from "./model/layer.ts";
import type { SettingsSource } from "./loadSettings.ts";
import { isReadOnlyRun } from "../runtime/runMode.ts";
import type { Topology } from "./model/topology.ts";
import type { UpLock } from "../rollout/upLock.ts";

/** Repairs what Pulumi cannot, and returns the inventory as it is afterwards; in a preview, as it would be. */
export async function reconcile(
  wanted: WantedStack,
  found: StackObjects,
  layer: Layer<unknown>,
  topology: Topology,
): Promise<Inventory> {
  const mayChange = !isReadOnlyRun();
  const cleaned = await removeUnrecordedObjects(wanted, found, {
    mayChange,
    isDestroy: false,
  });
  const inventory = await withCrashLoopsDown(await topology.repair(cleaned, mayChange));
  if (wanted.cluster.mayHaveProcess) await stopUnrecordedAgent(wanted, mayChange);
  for (const engine of mayChange ? wanted.engines : [])
    await pinNamedImages(engine, wanted.owner.labels, wanted.settings.groups, true);
  await layer.reconcile(wanted.agents, mayChange);
  return inventory;
}

/** Comes before the engines are read: a new container must not start on the volumes of a restore that was killed. */
export async function settleKilledRestore(wanted: DesiredStack, lock: UpLock): Promise<void> {
  const { engines, names, owner, settings, fallbacks } = wanted;
  const { prefix } = names;
  const journal = await readJournal(engines, prefix);
  if (journal === undefined) return;
  if (isReadOnlyRun()) return void pulumi.log.warn(unsettledNote(journal));
  const builder = Promise.resolve(settings.builderImage ?? fallbacks.builderImage);
  const provideImage = (engine: Engine) => provideAttributesImage(engine, () => builder);
  const claim = await lock.hold(wanted);
  const settled = await settleRestore({ engines, owner, prefix, provideImage, claim });
  if (settled !== undefined) void pulumi.log.warn(settledNote(settled));
}

/**
 * Completes the settings with a free subnet and free ports where they are `auto`. An `up` reserves its choice in a file
 * on this machine, so that another `up` that starts at the same moment chooses differently.
 */
export async function reserveAddresses(
  engine: Engine,
  source: SettingsSource,
  owner: Owner,
): Promise<Settings> {
  const { needsAddresses, parse } = source;
  if (!needsAddresses) return parse();
  if (isReadOnlyRun()) return parse(await readUsedAddresses(engine, owner));
  // The reservations are read first: a run that has ended since then has its network on the engine.
  return await reserve(async (reserved) =>
    parse(mergeUsedAddresses(reserved, await readUsedAddresses(engine, owner))),
  );
}

export async function removeUnrecordedObjects(
  { owner, recorded }: Pick<DesiredStack, "owner" | "recorded">,
  found: StackObjects,
  { mayChange, isDestroy }: { readonly mayChange: boolean; readonly isDestroy: boolean },
): Promise<Inventory> {
  const { inventory } = found;
  const unrecorded = findUnrecorded(owner, found, isDestroy, recorded.resources);
  const lines = describeObjects(unrecorded);
  if (lines.length === 0) return inventory;
  void pulumi.log.info(
    "An earlier run failed or was interrupted, and left objects that the state does not have. " +
      `${mayChange ? "Removing" : "The next `up` removes"} ${lines.join("; ")}.`,
  );
  if (mayChange) await removeObjects(owner.labels, unrecorded);
  const { containers, networks, volumes } = inventory;
  return {
    ...inventory,
    containers: containers.filter((container) => !unrecorded.containers.includes(container)),
    networks: networks.filter((network) => !unrecorded.networks.includes(network)),
    volumes: volumes.filter((volume) => !unrecorded.volumes.includes(volume)),
  };
}

/** Starts the containers that Docker could not start after a power loss. */
export async function restartAfterPowerLoss(
  inventory: Inventory,
  mayChange: boolean,
): Promise<Inventory> {
  const unstarted = await findUnstarted(inventory.containers);
  if (unstarted.length === 0) return inventory;
  const names = unstarted.map(({ name }) => name).join(", ");
  void pulumi.log.info(
    `Docker did not start these again when their host came back: ${names}. ` +
      (mayChange ? "Doing that now." : "The next `up` does."),
  );
  const started = mayChange ? await retryUnstarted(unstarted) : unstarted;
  return {
    ...inventory,
    containers: inventory.containers.map((container) =>
      started.includes(container) ? { ...container, isRunning: true, state: "running" } : container,
    ),
  };
}

/** Pulumi stops only an agent that the state has, and an interrupted `up` may not have recorded it. */
async function stopUnrecordedAgent(
  { settings, engines, names, recorded }: DesiredStack,
  mayChange: boolean,
): Promise<void> {
  if (settings.hostAgent || recorded.hostAgentIn === "process") return;
  if (readRunningAgent(names.hostAgentDir) !== undefined) {
    const action = mayChange ? "Stopping" : "The next `up` stops";
    void pulumi.log.info(`${action} the host agent, which the state does not have.`);
  }
  if (mayChange) await stopStackAgent(agentIn(engines[0], names.hostAgentDir));
}
