/**
 * Jobs are apps with a schedule. A release leaves a job's previous container to the scheduler, which lets its run finish and keeps
 * the result.
 */
import { removeContainers } from "../cluster/containers/lifecycle.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { groupLabel, jobRole, type Labels, roleLabel } from "../naming/labels.ts";

export interface JobRemovalInput {
  readonly labels: Labels;
  readonly group: string;
}

/** Also of one that runs. */
export async function removeJob({ labels, group }: JobRemovalInput): Promise<void> {
  const own = await listOwnContainers(labels);
  await removeContainers(
    own.filter((one) => one.labels[roleLabel] === jobRole && one.labels[groupLabel] === group),
  );
}
