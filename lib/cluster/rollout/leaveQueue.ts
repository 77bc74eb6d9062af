/**
 * The command with which Pulumi deletes a joiner. Usually `leave.ts` has removed the member before. With `--target` only
 * Pulumi knows which members go, and it deletes them all at once. These commands then keep the budget, in any order.
 */
import type { Engine } from "../../docker/engine.ts";
import { withLock } from "../../system/lock.mjs";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { agentContainers, removeContainers } from "../containers/lifecycle.ts";
import type { Handover } from "./graph.ts";

export interface GracefulLeaveInput {
  readonly name: string;
  /** The member's queue, under the key that states have. Members with the same one leave one after the other. */
  readonly turn: number;
  readonly labels: Labels;
  /** Not used by the command: the `up` that removes the member's group finds it here. Default: it has none. */
  readonly handover?: Handover;
}

/** Lets a member leave gracefully once it is first in its queue, and removes its container. */
export async function leaveInQueue(
  engine: Engine,
  { name, turn: queue, labels }: GracefulLeaveInput,
): Promise<void> {
  const leave = async () => {
    const own = (await agentContainers(engine, labels)).filter((agent) => agent.name === name);
    await removeContainers(engine, own);
  };
  // Pulumi runs these helper scripts concurrently, on the same machine and as the same user.
  await withLock(lockPath(labels, `leaving-${queue}`), leave, { isQuiet: true });
}
