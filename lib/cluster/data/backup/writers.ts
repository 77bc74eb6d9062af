/** Keeps containers from writing to volumes while they are copied. */
import type { Engine } from "../../../docker/engine.ts";
import type { FoundContainer, InspectedContainer } from "../../../docker/found.ts";
import { findContainers, listContainers } from "../../../docker/inventory.ts";
import { inspectIfExists } from "../../../docker/requests.ts";
import { UserError } from "../../../system/errors.ts";
import { poll } from "../../../system/poll.ts";
import { onOneLine, print } from "../../../output/printable.ts";
import {
  copierLabel,
  jobRole,
  labelsOf,
  projectLabel,
  roleLabel,
  schedulerRole,
  stackLabel,
} from "../../../naming/labels.ts";
import type { Claim } from "../claim.ts";
import { pauseProcesses, type Resume } from "./pause.ts";

type State = InspectedContainer["State"];

/** The volumes on one engine. */
export interface WrittenVolumes {
  readonly engine: Engine;
  readonly volumes: readonly string[];
  /** That of the program that pauses writers, or why the engine cannot have it. Default: no writer may be running. */
  readonly image?: string | Error;
  /** Resumes the writers at once. Default: only the end of the copy does. */
  readonly signal?: AbortSignal;
}

/**
 * Pauses every running container that can write to one of the volumes, until `copy` has finished. Members that replicate
 * their data agree only if none runs between the first engine's copy and the last one's.
 *
 * @param outcome what an error means, for its message.
 * @throws UserError if one ran anyway: a container that is stopped or waits for its restart cannot be paused.
 */
export async function whilePaused(
  [part, ...others]: readonly WrittenVolumes[],
  claim: Claim,
  copy: () => Promise<void>,
  outcome = "no backup was written",
): Promise<void> {
  if (part === undefined) return copy();
  const { engine, volumes } = part;
  const writers = await findWriters(engine, volumes);
  const paused = new Map<FoundContainer, Resume>();
  const before = new Map<string, State | undefined>();
  const ran: FoundContainer[] = [];
  try {
    for (const writer of writers) {
      // The listed state may be out of date: jobs can start until the scheduler is paused.
      const resume = (await isRunning(writer)) && (await pauseWriter(writer, claim, part, outcome));
      if (resume) paused.set(writer, resume);
      else before.set(writer.id, await stateOf(writer));
    }
    await whilePaused(others, claim, copy, outcome);
    const isNew = ({ id }: FoundContainer) => !writers.some((writer) => writer.id === id);
    for (const writer of [...writers, ...(await findWriters(engine, volumes)).filter(isNew)]) {
      if (!paused.has(writer) && mayHaveRun(before.get(writer.id), await stateOf(writer)))
        ran.push(writer);
    }
  } finally {
    await Promise.all(
      [...paused].map(async ([writer, resume]) => (await resume()) || ran.push(writer)),
    );
  }
  if (ran[0] !== undefined) throw ranError(ran[0], outcome);
}

function ranError({ name }: FoundContainer, outcome: string): UserError {
  return new UserError(
    `${name} ran during the copy, so ${outcome}. Try again; if it keeps restarting, run \`docker stop ${name}\` first.`,
  );
}

/** Milliseconds for a busy engine to notice that a container has exited. */
const exitDelay = 2000;

/** Undefined if the container has exited meanwhile. */
async function pauseWriter(
  writer: FoundContainer,
  claim: Claim,
  { image, signal }: WrittenVolumes,
  outcome: string,
): Promise<Resume | undefined> {
  const { engine, id, name } = writer;
  if (image === undefined) throw ranError(writer, outcome);
  print(`Pausing ${name} until the copy is complete.`);
  try {
    if (image instanceof Error) throw image;
    return await pauseProcesses(engine, claim, image, id, signal);
  } catch (error) {
    signal?.throwIfAborted();
    if (!(await poll(() => isRunning(writer), { until: (runs) => !runs, timeout: exitDelay })))
      return undefined;
    throw new UserError(
      `${name} cannot be paused (${onOneLine((error as Error).message)}), so ${outcome}. Fix that, or run ` +
        `\`docker stop ${name}\` first.`,
    );
  }
}

/** The containers that can write to a volume, running or not. A scheduler that could start one comes first. */
async function findWriters(engine: Engine, volumes: readonly string[]): Promise<FoundContainer[]> {
  const writers: FoundContainer[] = [];
  for (const container of await findContainers(engine, { volume: volumes })) {
    if (copierLabel in container.labels) continue;
    const { Mounts = [] } = (await inspectIfExists(engine, container.id)) ?? {};
    const canWrite = Mounts.some(({ Name = "", RW }) => RW && volumes.includes(Name));
    if (canWrite) writers.push(container);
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

async function stateOf({ engine, id }: FoundContainer): Promise<State | undefined> {
  return (await inspectIfExists(engine, id))?.State;
}

async function isRunning(writer: FoundContainer): Promise<boolean> {
  return (await stateOf(writer))?.Status === "running";
}
