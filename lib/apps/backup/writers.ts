/** Keeps containers from writing to volumes while they are copied. */
import { pauseContainer, unpauseContainer } from "../../docker/containerChanges.ts";
import type { FoundContainer, FoundVolume } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { UserError } from "../../host/errors.ts";
import { print } from "../../host/printable.ts";
import { jobRole, roleLabel, schedulerRole } from "../../naming/labels.ts";

/** The containers that have one of the volumes, running or not. The scheduler comes first if it could start one. */
export function writersOf(
  volumes: readonly FoundVolume[],
  containers: readonly FoundContainer[],
): FoundContainer[] {
  const users = containers.filter((container) =>
    volumes.some(({ name }) => Object.values(container.volumes ?? {}).includes(name)),
  );
  const hasJob = users.some(({ labels }) => labels[roleLabel] === jobRole);
  const schedulers = containers.filter(
    ({ labels }) => hasJob && labels[roleLabel] === schedulerRole,
  );
  return [...schedulers, ...users];
}

/**
 * Pauses the running writers, in order, until `copy` has finished.
 *
 * @throws UserError if one ran anyway: Docker cannot pause a container that is stopped or waits for its restart.
 */
export async function whilePaused(
  writers: readonly FoundContainer[],
  copy: () => Promise<void>,
): Promise<void> {
  const startTimes = new Map<string, string>();
  const paused: string[] = [];
  try {
    for (const { id, name } of writers) {
      // The listed state may be out of date: jobs can start until the scheduler is paused.
      const { State } = await inspect(id);
      startTimes.set(id, State.StartedAt);
      if (State.Status !== "running") continue;
      print(`Pausing ${name} until the copy is complete.`);
      paused.push(id);
      await pauseContainer(id);
    }
    await copy();
    for (const { id, name } of writers) {
      const { State } = await inspect(id);
      if (State.Status === "running" || State.StartedAt !== startTimes.get(id)) {
        throw new UserError(
          `${name} ran during the copy, so no backup was written. Try again; if it keeps restarting, run \`docker stop ${name}\` first.`,
        );
      }
    }
  } finally {
    await Promise.all(paused.map(unpauseContainer));
  }
}
