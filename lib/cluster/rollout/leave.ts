/** Removes the members that leave for good, step by step. Pulumi would delete them all at once, in no fixed order. */
import { EngineError, engineRetries } from "../../docker/api.ts";
import type { Engines } from "../../docker/engine.ts";
import { execute, isExecuting } from "../../docker/exec.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { endingOf } from "../../docker/logs.ts";
import { containerMask } from "../../docker/secrets.ts";
import { upCommand } from "../../host/advice.ts";
import { UserError } from "../../host/errors.ts";
import { poll, retry } from "../../host/poll.ts";
import { quoted } from "../../host/printable.ts";
import { pause } from "../../host/run.ts";
import type { Labels } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { removeContainers } from "../containers/lifecycle.ts";
import { describeWorkloads } from "../containers/readiness.ts";
import { readWorkloads, type WorkloadStates } from "../containers/workloadStates.ts";
import type { Graph, Handover, LeavingMember } from "./graph.ts";

export interface Departure {
  readonly engines: Engines;
  readonly labels: Labels;
  /** The container of a leaving member, if it has one that belongs to this state. */
  containerOf(name: string): FoundContainer | undefined;
  /** Called with the members of each step before it begins. */
  track(names: readonly string[]): void;
  announce(message: string): void;
  isInterrupted(): boolean;
}

/** @throws UserError that names the members which have stayed, if a step fails or the user interrupts. */
export async function leaveInOrder(graph: Graph, departure: Departure): Promise<void> {
  const { leaving: steps = [] } = graph;
  // Pulumi takes a single step just as well.
  if (steps.length < 2 && !steps.flat().some(({ handover }) => handover)) return;
  const remaining = new Set(steps.flat().filter(({ name }) => departure.containerOf(name)));
  for (const { name, handover } of steps.flat().filter((member) => !remaining.has(member)))
    if (handover) departure.announce(`${name} is already gone.`);
  try {
    for (const step of steps) await takeStep(step, remaining, graph, departure);
  } catch (error) {
    if (!(error instanceof UserError || error instanceof EngineError)) throw error;
    const names = [...remaining].map(({ name }) => name).join(", ");
    throw new UserError(error.message + (names && `\nThese members have not left: ${names}.`));
  } finally {
    departure.track([]);
  }
}

/** @param remaining the leaving members that are still there. Those of this step are taken out. */
async function takeStep(
  planned: readonly LeavingMember[],
  remaining: Set<LeavingMember>,
  graph: Graph,
  departure: Departure,
): Promise<void> {
  const step = planned.filter((member) => remaining.has(member));
  departure.track(step.map(({ name }) => name));
  if (departure.isInterrupted())
    throw new UserError(`The change was interrupted. ${upCommand()} continues it.`);
  const remove = async (member: LeavingMember) => {
    const container = departure.containerOf(member.name)!;
    await retry(() => removeContainers(container.engine, [container]), engineRetries);
    remaining.delete(member);
  };
  const { name, group, handover } = step.find(({ handover }) => handover) ?? {};
  if (name === undefined || handover === undefined) {
    await Promise.all(step.map(remove));
    return;
  }
  const staying = graph.groups.find(({ name }) => name === group)?.members ?? [];
  const others = [...remaining].filter((other) => other.group === group && other.name !== name);
  const rest = await awaitReady(namesOf(staying), namesOf(others), 0, handover, departure);
  await runLeaveCommand(departure.containerOf(name)!, group!, handover);
  await Promise.all(step.map(remove));
  departure.announce(`${name} has run its leaveCommand, and has left.`);
  // A health check that fails because of the leave needs some time to show that.
  await pause(handover.minUptime * 1000);
  await awaitReady(namesOf(staying), rest, handover.timeout, handover, departure);
}

const namesOf = (members: readonly { readonly name: string }[]): string[] =>
  members.map(({ name }) => name);

/**
 * Waits for the rest of a group. The members that leave later need not become ready: they may be broken, or be the last
 * of a removed group, without a quorum.
 *
 * @param patience seconds for which those are waited for.
 * @returns those of them that are ready.
 */
async function awaitReady(
  staying: readonly string[],
  leavingLater: readonly string[],
  patience: number,
  { timeout, minUptime }: Handover,
  departure: Departure,
): Promise<string[]> {
  const start = Date.now();
  const isReadyIn = (states: WorkloadStates) => (name: string) =>
    states.has(name) && states.get(name)!.reason === undefined;
  const read = () => readWorkloads(departure, [...staying, ...leavingLater]);
  const states = await poll(() => retry(read, engineRetries), {
    until: (states) =>
      staying.every(isReadyIn(states)) &&
      (leavingLater.every(isReadyIn(states)) || Date.now() - start >= patience * 1000),
    timeout: (timeout + minUptime) * 1000,
    interval: 700,
  });
  const unready = staying.filter((name) => !isReadyIn(states)(name));
  if (unready.length === 0) return leavingLater.filter(isReadyIn(states));
  const reasons = unready.map((name) => {
    const { engine, reason = "it has no container" } = states.get(name) ?? {};
    return [{ name, engine }, reason] as const;
  });
  throw new UserError(
    `The members that stay are not ready after ${timeout + minUptime} s, so no further one leaves.` +
      (await describeWorkloads(new Map(reasons))),
  );
}

/** It is not repeated, not even after a failed request: only its author knows whether that is safe. */
async function runLeaveCommand(
  { id, name, engine, isRunning }: FoundContainer,
  group: string,
  { command, timeout }: Handover,
): Promise<void> {
  const setting = `groups.${group}.workload`;
  const failure = (problem: string) =>
    new UserError(
      `In ${name}, ${setting}.leaveCommand ${problem}\n${upCommand()} runs it again. To remove a member that is broken ` +
        `without it, first run \`docker rm --force ${name}\` on its Docker engine. Its volumes stay.`,
    );
  if (!isRunning)
    throw failure(`cannot run, since the container does not. \`docker start ${name}\` starts it.`);
  const words = [memberProgram, "exec", ...command];
  // Docker cannot stop a command that has timed out, or whose `up` was interrupted.
  if (await isExecuting(engine, id, words))
    throw failure(
      `is still running from an earlier \`up\`. Wait for it, or end it with \`docker restart ${name}\`.`,
    );
  const start = Date.now();
  try {
    await execute(engine, id, words, timeout * 1000, 2 ** 16);
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    if (Date.now() - start >= timeout * 1000)
      throw failure(
        `has not ended within ${timeout} s (${setting}.startTimeout), and may still be running.`,
      );
    const mask = await containerMask(engine, id);
    throw failure(`has failed:\n${quoted(endingOf(mask(error.reason), 12))}`);
  }
}
