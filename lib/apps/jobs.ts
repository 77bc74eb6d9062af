/**
 * Jobs are apps with a schedule. A release leaves a job's previous container to the scheduler, which lets its run
 * finish and keeps the result.
 */
import { removeContainers } from "../cluster/containers/lifecycle.ts";
import type { Engine } from "../docker/engine.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { groupLabel, jobRole, type Labels, roleLabel } from "../naming/labels.ts";

export interface JobRemovalInput {
  readonly labels: Labels;
  readonly group: string;
}

/** Removes a job's containers, even if they are running. */
export async function removeJob(engine: Engine, { labels, group }: JobRemovalInput): Promise<void> {
  const ofJob = { ...labels, [roleLabel]: jobRole, [groupLabel]: group };
  await removeContainers(engine, await listOwnContainers(engine, ofJob));
}
