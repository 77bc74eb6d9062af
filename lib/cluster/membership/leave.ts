/** Removes surplus members a few at a time. Pulumi deletes them all at once, each with a helper script of its own. */
import type { Engine } from "../../docker/engine.ts";
import { withLock } from "../../host/lock.mjs";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { agentContainers, removeContainers } from "../containers/lifecycle.ts";

export interface GracefulLeaveInput {
  readonly name: string;
  /** The member's `leaveQueue`, under the key that states have. Members with the same one leave one after the other. */
  readonly turn: number;
  readonly labels: Labels;
}

/** Lets a member leave gracefully once its rollout slot is free, and removes its container. */
export async function leaveInOrder(
  engine: Engine,
  { name, turn: queue, labels }: GracefulLeaveInput,
): Promise<void> {
  // Pulumi runs these helper scripts concurrently, on the same machine and as the same user.
  const lock = lockPath(labels, `leaving-${queue}`);
  const leave = async () => {
    const agents = await agentContainers(engine, labels);
    await removeContainers(
      engine,
      agents.filter((agent) => agent.name === name),
    );
  };
  await withLock(lock, leave, { isQuiet: true });
}
