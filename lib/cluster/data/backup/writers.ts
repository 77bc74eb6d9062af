/** Keeps containers from writing to volumes while they are copied. */
import { ignoreRemoved } from "../../../docker/api.ts";
import { pauseContainer, unpauseContainer } from "../../../docker/containerChanges.ts";
import type { Engine } from "../../../docker/engine.ts";
import type { FoundContainer, InspectedContainer } from "../../../docker/found.ts";
import { findContainers, listContainers } from "../../../docker/inventory.ts";
import { inspectIfExists } from "../../../docker/requests.ts";
import { UserError } from "../../../host/errors.ts";
import { print, printNote } from "../../../host/printable.ts";
import {
  jobRole,
  labelsOf,
  projectLabel,
  roleLabel,
  schedulerRole,
  stackLabel,
} from "../../../naming/labels.ts";

type State = InspectedContainer["State"];

/**
 * Pauses every running container that can write to one of the volumes, until `copy` has finished.
 *
 * @param copier the container through which they are copied.
 * @returns whether all are running again.
 * @throws UserError if one ran anyway: Docker cannot pause a container that is stopped or waits for its restart.
 */
export async function whilePaused(
  engine: Engine,
  volumes: readonly string[],
  copier: string,
  copy: () => Promise<void>,
): Promise<boolean> {
  const paused: FoundContainer[] = [];
  let resumed: boolean[];
  try {
    const writers = await findWriters(engine, volumes, copier);
    const before = new Map<string, State | undefined>();
    for (const writer of writers) {
      // The listed state may be out of date: jobs can start until the scheduler is paused.
      if ((await stateOf(engine, writer))?.Status === "running") {
        print(`Pausing ${writer.name} until the copy is complete.`);
        paused.push(writer);
        await pauseContainer(engine, writer.id).catch(ignoreRemoved);
      }
      before.set(writer.id, await stateOf(engine, writer));
    }
    await copy();
    const added = (await findWriters(engine, volumes, copier)).filter(({ id }) => !before.has(id));
    for (const writer of [...writers, ...added]) {
      if (!mayHaveRun(before.get(writer.id), await stateOf(engine, writer))) continue;
      throw new UserError(
        `${writer.name} ran during the copy, so no backup was written. Try again; if it keeps restarting, run ` +
          `\`docker stop ${writer.name}\` first.`,
      );
    }
  } finally {
    resumed = await Promise.all(paused.map(resume));
  }
  return resumed.every(Boolean);
}

/** The containers that can write to a volume, running or not. A scheduler that could start one comes first. */
async function findWriters(
  engine: Engine,
  volumes: readonly string[],
  copier: string,
): Promise<FoundContainer[]> {
  const writers: FoundContainer[] = [];
  for (const container of await findContainers(engine, { volume: volumes })) {
    const { Mounts = [] } = (await inspectIfExists(engine, container.id)) ?? {};
    const canWrite = Mounts.some(({ Name = "", RW }) => RW && volumes.includes(Name));
    if (canWrite && container.id !== copier) writers.push(container);
  }
  const job = writers.find(({ labels }) => labels[roleLabel] === jobRole);
  if (job === undefined) return writers;
  const stack = labelsOf(job.labels[projectLabel]!, job.labels[stackLabel]!);
  return [...(await listContainers(engine, { ...stack, [roleLabel]: schedulerRole })), ...writers];
}

/** A state is undefined while the container does not exist. */
function mayHaveRun(before: State | undefined, after: State | undefined): boolean {
  // To stop a paused container, Docker resumes it.
  if (before?.Status === "paused" && after?.Status !== "paused") return true;
  // Pulumi removes the stopped containers of the previous version after the release, for which a backup may have waited.
  if (after === undefined) return before?.Status === "running";
  if (before === undefined) return after.Status !== "created";
  return [before.Status, after.Status].includes("running") || after.StartedAt !== before.StartedAt;
}

async function stateOf(engine: Engine, { id }: FoundContainer): Promise<State | undefined> {
  return (await inspectIfExists(engine, id))?.State;
}

/** A failure here must not cost the backup, which may be complete. */
async function resume({ id, name, engine }: FoundContainer): Promise<boolean> {
  try {
    await unpauseContainer(engine, id).catch(ignoreRemoved);
    return true;
  } catch (error) {
    printNote(
      `${name} may still be paused (${(error as Error).message}); run \`docker unpause ${name}\`.`,
    );
    return false;
  }
}
