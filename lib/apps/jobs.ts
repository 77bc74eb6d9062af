/**
 * Jobs are apps with a schedule. A release leaves a job's previous container to the scheduler, which lets its run
 * finish and keeps the result.
 */
import { removeContainers } from "../cluster/containers/lifecycle.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { groupLabel, jobRole, type Labels, roleLabel } from "../naming/labels.ts";

export interface JobRemovalInput {
  readonly labels: Labels;
  readonly group: string;
}

/** Removes a job's containers, even if they are running. */
export async function removeJob({ labels, group }: JobRemovalInput): Promise<void> {
  const containers = await listOwnContainers(labels);
  await removeContainers(
    containers.filter(
      (found) => found.labels[roleLabel] === jobRole && found.labels[groupLabel] === group,
    ),
  );
}
