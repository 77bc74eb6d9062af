/** The preflight checks of `npm stop`. */
import { stateResources } from "../../lib/cluster/state/resources.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { noticeType, protectionType } from "../../lib/naming/resourceTypes.ts";
import { findBlockingContainers } from "../../lib/cluster/containers/guests.ts";
import type { DockerObjects } from "../../lib/cluster/observe/leftovers.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/system/errors.ts";
import {
  hasRecordedObjects,
  mayBeOnAnotherMachine,
} from "../../lib/cluster/preflight/severalEngines.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { ownerOf } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";
import { hasMoved } from "../start/up.ts";

/**
 * Refuses to remove a stack while other containers use its network or volumes. Docker would refuse too, but only after
 * the members are gone.
 *
 * @param recorded the IDs in the state. Pulumi removes those containers too, such as one that `index.ts` has added.
 */
export async function refuseGuests(
  stack: string,
  labels: Labels,
  { networks, volumes, engines }: DockerObjects,
  recorded: ReadonlySet<string> = new Set(),
): Promise<void> {
  const removed = {
    networks: networks.map(({ name }) => name),
    volumes: volumes.map(({ name }) => name),
  };
  const guests = await listOnEach(engines, (engine) =>
    findBlockingContainers(engine, removed, labels, "is removed with the stack"),
  );
  const lines = guests.filter(({ id }) => !recorded.has(id)).map(({ advice }) => `  - ${advice}\n`);
  if (lines.length === 0) return;
  throw new UserError(
    `Stack ${stack} was not removed, since other containers use its network or its volumes:\n` +
      `${lines.join("")}Then run this command again.`,
  );
}

/** Refuses to destroy a protected stack. The state counts as well: the configuration may be in another clone. */
export function refuseProtected({ stack, settings, resources }: Stack): void {
  const isSet = settings.protect;
  const isRecorded = resources.some(({ protect = false }) => protect);
  if (!isRecorded && !(isSet && readRecordedState(resources).hasResources)) return;
  const steps = [
    ...(isSet ? [ownCommand("pulumi", `config set --stack ${stack} protect false`)] : []),
    ownCommand("start", `--stack ${stack}`),
  ];
  // The setting protects only the resources of `Protection`.
  const ofUser = stateResources(resources).filter(
    ({ protect, identity }) =>
      protect && ![protectionType, noticeType].includes(identity?.role ?? ""),
  );
  const names = ofUser.map(({ name }) => name).join(", ");
  const edit = names && `remove the option protect of ${names} from index.ts, `;
  throw new UserError(
    `Stack ${stack} is protected, and nothing was removed. To remove it, ${edit}run ${steps.join(", ")}, and then this ` +
      "command again.",
  );
}

/**
 * Refuses to destroy a stack that is on a different Docker engine than this command uses: Pulumi would use the recorded
 * engine, and everything else the current engine. On another machine with the same socket path, Pulumi would find
 * nothing and forget the stack.
 *
 * @param isSure whether the user confirmed that the engine has lost the recorded resources.
 * @returns whether the engine's address or certificate folder has changed since the stack was brought up.
 */
export async function refuseOtherEngine(target: Stack, isSure: boolean): Promise<boolean> {
  const { stack, env, settings, resources, engine } = target;
  const { engineHost, ids } = readRecordedState(resources);
  const currentHost = engine.address.host;
  if (engineHost === undefined || hasEngineList(settings) || ids.size === 0) return false;
  if (await hasMoved(engine, resources)) return true;
  if (engineHost.host !== currentHost) {
    throw new UserError(
      `Stack ${stack} is on the engine ${engineHost.host}, but this command uses ${currentHost}, and nothing was removed. ` +
        `Name the stack's engine as for the ${ownCommand("start")} that brought it up, by DOCKER_HOST, a docker context or the ` +
        "setting dockerHost, and run this command again.",
    );
  }
  if (isSure || !mayBeOnAnotherMachine(currentHost, env)) return false;
  // If the engine is unreachable, the next step reports the error.
  const inventory = await readInventories([engine], ownerOf(target)).catch(() => undefined);
  if (inventory === undefined || hasRecordedObjects(ids, inventory)) return false;
  throw new UserError(
    `This machine's engine has nothing of what the state of stack ${stack} lists, and nothing was removed. If the stack runs ` +
      "on another machine, run this command there. If its engine has lost everything, add --yes.",
  );
}
