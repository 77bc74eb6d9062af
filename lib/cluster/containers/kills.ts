/** Tells the user of an app or a workload that was killed, because it outlasted its `stopTimeout`. */
import { ignoreEngineError, query } from "../../docker/api.ts";
import { engineTime } from "../../docker/engineInfo.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { stopContainer } from "../../docker/requests.ts";
import {
  groupLabel,
  isAppRole,
  memberLabel,
  roleLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import { printNote } from "../../output/printable.ts";

/** The exit code after SIGKILL. A member's first process exits with it when it has had to kill its workload. */
const killed = 137;

type Stopped = Pick<FoundContainer, "id" | "name" | "labels" | "engine" | "isRunning">;

function describeKill({ name, labels }: Stopped): string {
  const subject =
    workloadLabel in labels ? name : `the container of ${labels[memberLabel] ?? name}`;
  const kind = workloadLabel in labels ? "workload" : "app";
  return (
    `groups.${labels[groupLabel]!}.${kind}.stopTimeout: ${subject} was killed, because it did not exit in time after its ` +
    "stop signal. Raise that setting, or make the program handle the signal."
  );
}

/** `stopContainer`, with a note if it takes a kill. */
export async function stopAndReportKill(container: Stopped, seconds?: number): Promise<void> {
  const { id, engine, labels } = container;
  const isProgram = workloadLabel in labels || isAppRole(labels[roleLabel]);
  const readState = async () =>
    isProgram ? (await inspect(engine, id).catch(ignoreEngineError))?.State : undefined;
  // Otherwise its exit code is that of an earlier crash.
  const wasRunning = (await readState())?.Running;
  await stopContainer(engine, id, seconds);
  if (wasRunning && (await readState())?.ExitCode === killed) printNote(describeKill(container));
}

/**
 * For a member that Pulumi has just replaced. The provider removes a container as soon as it has stopped, so only the
 * engine's recent events have the exit code. Source: https://docs.docker.com/reference/cli/docker/system/events/
 *
 * @returns a warning, or undefined.
 */
export async function findKillOfReplaced(previous: Stopped): Promise<string | undefined> {
  const { id, engine, labels, isRunning } = previous;
  if (!isRunning || !(workloadLabel in labels)) return undefined;
  // By the engine's clock, since it would wait for an end that is in its future.
  const until = ((await engineTime(engine)) / 1000).toFixed(3);
  const filters = { container: [id], event: ["die"] };
  const path = `/events?${query({ since: "1", until, filters })}`;
  const chunks: Buffer[] = [];
  await engine.client.request({ method: "GET", path, onData: (chunk) => chunks.push(chunk) });
  const lastEvent = Buffer.concat(chunks).toString().trim().split("\n").at(-1)!;
  return lastEvent.includes(`"exitCode":"${killed}"`) ? describeKill(previous) : undefined;
}
