/** Removes surplus members a few at a time. Pulumi deletes them all at once, each with a helper script of its own. */
import { type Engine, listOnEach } from "../../docker/engine.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { enginesFrom } from "../../docker/storedEngines.ts";
import { withLock } from "../../host/lock.mjs";
import { poll } from "../../host/poll.ts";
import { groupLabel, type Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { compareNames } from "../../serf/members.ts";
import { agentContainers, removeContainers } from "../containers/lifecycle.ts";

export interface GracefulLeaveInput {
  readonly name: string;
  /** The member's queue, under the key that states have. Members with the same one leave one after the other. */
  readonly turn: number;
  readonly labels: Labels;
  /** The stack's `engines`, if the members of the group leave from the highest index down. Default: in any order. */
  readonly highestFirstOn?: readonly NamedEngine[];
}

/**
 * How often in a row a member lets those with a higher index go first, before it concludes that they stay, as with
 * `--target`. That takes about 15 s.
 */
const maxTurnsPassed = 30;

const queueLock = (labels: Labels, queue: number): string => lockPath(labels, `leaving-${queue}`);

/** Keeps a backup and a change of members with data apart, on this machine. Such members leave through the first queue. */
export function withDataLock<T>(labels: Labels, work: () => Promise<T>): Promise<T> {
  return withLock(queueLock(labels, 0), work);
}

/** Lets a member leave gracefully once it is first in its queue, and removes its container. */
export async function leaveInOrder(
  engine: Engine,
  { name, turn: queue, labels, highestFirstOn }: GracefulLeaveInput,
): Promise<void> {
  // Pulumi runs these helper scripts concurrently, on the same machine and as the same user.
  const lock = queueLock(labels, queue);
  const engines = highestFirstOn ? enginesFrom(highestFirstOn, engine) : [];
  let [lastHigher, turnsPassed] = [0, 0];
  const tryToLeave = async () => {
    const own = (await agentContainers(engine, labels)).filter((agent) => agent.name === name);
    // A lost engine must not keep a member of another one from leaving.
    const all = await listOnEach(engines, (other) =>
      agentContainers(other, labels).catch(() => []),
    );
    const { length: higher } = all.filter(
      (other) =>
        other.labels[groupLabel] === own[0]?.labels[groupLabel] &&
        compareNames(other.name, name) > 0,
    );
    turnsPassed = higher === lastHigher ? turnsPassed + 1 : 0;
    lastHigher = higher;
    if (higher > 0 && turnsPassed < maxTurnsPassed) return false;
    await removeContainers(engine, own);
    return true;
  };
  await poll(() => withLock(lock, tryToLeave, { isQuiet: true }), {
    until: (hasLeft) => hasLeft,
    interval: 500,
  });
}
