/** Puts the failures of a schedule into words. */
import { howOften } from "../../docker/restarts.ts";
import { upCommand } from "../../output/advice.ts";
import { summarizeNames } from "../../output/names.ts";
import {
  adviceOnFailure,
  adviceOnLateWorkload,
  describeExits,
  describeWorkloads,
} from "../containers/readiness.ts";
import { adviceOnUnanswered } from "../observe/unanswered.ts";
import type { ObservedMembers } from "./health.ts";
import type { Outcome, ScheduledMember } from "./member.ts";
import { type Members, namesOf, progressOf } from "./progress.ts";
import type { Schedule } from "./schedule.ts";
import { adviceOnFailedStarts, failedStart } from "../data/firstStarts.ts";

/** Milliseconds. Docker stamps a line when it reads it, which may be after the exit, and restarts no container sooner than this. */
const logDelay = 100;

/** For an `up` that ends before its schedule does. Undefined if no member is down. */
export function describeLeftDown(schedule: Schedule): string | undefined {
  const inHand = schedule.underWay.filter(({ isInPulumisHands }) => isInPulumisHands);
  const down = schedule.members.filter(
    (member) => member.phase !== "changing" && member.hasNothingToLose && !member.planned.isNew,
  );
  const allNames = (members: Members) =>
    members.flatMap(({ name, planned }) => [name, ...(planned.displaces ?? [])]).join(", ");
  if (inHand.length + down.length === 0) return undefined;
  return [
    "This `up` has ended early.",
    ...(inHand.length > 0 ? [`These members may be down: ${allNames(inHand)}.`] : []),
    ...(down.length > 0 ? [`These members were not up when last seen: ${allNames(down)}.`] : []),
    `${upCommand()} repairs the cluster.`,
  ].join(" ");
}

/** For an `up` that has finished the members under way, as the user has asked. */
export function describeInterruption(schedule: Schedule): string {
  const down = schedule.members.filter(({ isDown }) => isDown).map(({ name }) => name);
  const state =
    down.length > 0 ? `These members are not up: ${down.join(", ")}.` : "No member was left down.";
  return `The change was interrupted. ${state} ${upCommand()} continues it.`;
}

/** A paragraph for each group that has failed or stayed down, and then what has not happened because of that. */
export async function describeFailures(
  schedule: Schedule,
  observed: ObservedMembers,
  now: number,
): Promise<string[]> {
  const paragraphs: string[] = [];
  // The host agent may have no container to stop.
  const unknown = schedule.members.filter(
    ({ health, isChanged, group }) =>
      !isChanged && group.name !== "host" && (health === "unknown" || health === "unanswered"),
  );
  for (const members of Map.groupBy(schedule.members, ({ group }) => group).values()) {
    const failed = members.filter(({ failure }) => failure !== undefined);
    const overdue = members.filter(
      (member) => member.isDown && member.isOverdue(now) && !unknown.includes(member),
    );
    if (failed.length > 0) paragraphs.push(await describeStop(schedule, failed, observed));
    else if (overdue.length > 0) paragraphs.push(await describeDown(schedule, overdue, observed));
  }
  if (unknown.length > 0) {
    const advice = adviceOnUnanswered(unknown.map(({ name }) => name));
    paragraphs.push(
      `There is no answer from ${namesOf(unknown)}, whose state is therefore unknown. ${advice}`,
    );
  }
  return [...paragraphs, ...describeDisplaced(schedule), ...describeHeldBack(schedule)];
}

async function describeStop(
  schedule: Schedule,
  failed: Members,
  observed: ObservedMembers,
): Promise<string> {
  const { group, permits } = failed[0]!;
  const lost = [...new Set(failed.flatMap(({ witnesses }) => witnesses))].filter(
    ({ isDown }) => isDown,
  );
  const culprits = failed.filter(
    // One that has come up since its timeout is named too, unless it has waited for another.
    ({ failure, isDown }) =>
      failure === "exited" || (failure === "late" && (isDown || lost.length === 0)),
  );
  const details = await describeMembers([...new Set([...culprits, ...lost])], observed);
  const uninitialized = failed.filter(
    ({ failure, isInitializing }) => failure === "exited" && isInitializing,
  );
  if (uninitialized.length > 0) return describeUninitialized(uninitialized, observed, details);
  if (permits === Infinity)
    return details && `A workload that this \`up\` has started did not keep running.${details}`;
  const oldPeers = lost.filter(({ phase, planned }) => phase === "waiting" && planned.isExpected);
  const hasSplit = lost.length > 0 && oldPeers.length === lost.length && culprits.length === 0;
  if (hasSplit && group.hasWorkload && failed.every(({ outcome }) => outcome === "replaced"))
    if (lost.every(({ health }) => health === "unready"))
      return describeSplit(failed, lost, details);
  const { wanted, done } = progressOf(schedule);
  const edit = describeEdit(failed);
  const progress = failed.some(({ planned }) => planned.isExpected)
    ? `: ${done} of ${wanted} ${wanted === 1 ? "member was" : "members were"} changed successfully`
    : ` at ${namesOf(failed)}${edit === undefined ? "" : `, where ${edit}`}`;
  // A workload that was running has not been slow to start.
  const late = culprits.find(
    ({ failure, outcome }) => group.hasWorkload && failure === "late" && outcome === "replaced",
  );
  const lines = [
    ...(lost.length > 0 ? [`${namesOf(lost)} went down in the meantime.`] : []),
    `The change has stopped${progress}, and no further member was touched.${details}`,
    "The next `up` repairs the cluster, with this configuration or the previous one.",
    ...(late ? [`${describeLateness(late)} ${await adviceOnLateStart(late, observed)}`] : []),
  ];
  return lines.join("\n");
}

function hasGotEdits({ outcome }: ScheduledMember): boolean {
  return outcome === "updated" || outcome === "reloaded";
}

/** What has happened in members that have kept their containers, as a clause; undefined if nothing has. */
function describeEdit(members: Members): string | undefined {
  const has = (wanted: Outcome) => members.some(({ outcome }) => outcome === wanted);
  if (has("updated")) return "the declared events have run";
  return has("reloaded") ? "the edited templates were applied" : undefined;
}

function describeUninitialized(
  members: Members,
  observed: ObservedMembers,
  details: string,
): string {
  const failed = members.map(({ name }) => ({ name, volumes: observed.get(name)?.volumes ?? [] }));
  return `The workload of ${namesOf(members)} ${failedStart}.${details}\n${adviceOnFailedStarts(failed)}`;
}

/** For an `up` that succeeds although workloads have exited before they were ready; undefined if none has. */
export async function describeEarlyExits(
  { members }: Schedule,
  observed: ObservedMembers,
): Promise<string | undefined> {
  const exited = members.filter(
    ({ group, outcome, restarts }) => group.hasWorkload && outcome === "replaced" && restarts > 0,
  );
  if (exited.length === 0) return undefined;
  return `These workloads are ready, but have exited before that.${await describeMembers(exited, observed, true)}`;
}

/** The new version is ready, and the old one no longer is. A changed password between a primary and its replicas does that. */
function describeSplit(replaced: Members, lost: Members, details: string): string {
  const [was, has] = [
    replaced.length === 1 ? "was replaced and is" : "were replaced and are",
    lost.length === 1 ? "has" : "have",
  ];
  return (
    `The change has stopped: ${namesOf(replaced)} ${was} ready, but ${namesOf(lost)}, still with the previous configuration, ` +
    `${has} not been ready since.${details}\nIf the members cannot work with two configurations, as with a new password, run ` +
    `${upCommand()} again: it replaces the rest. To go back, restore the previous configuration first.`
  );
}

function describeDisplaced({ members }: Schedule): string[] {
  return members.flatMap(({ name, planned: { displaces }, isChanged, isComplete }) =>
    displaces && isChanged && !isComplete
      ? `${displaces.join(", ")} was stopped so that ${name} gets its host port, and stays down. An \`up\` with the ` +
        "previous configuration starts it again."
      : [],
  );
}

async function describeDown(
  { budget }: Schedule,
  down: Members,
  observed: ObservedMembers,
): Promise<string> {
  const { group } = down[0]!;
  const details = await describeMembers(down, observed);
  if (group.hasWorkload) {
    const [first] = down as [ScheduledMember];
    if (down.some(({ keepsExiting }) => keepsExiting)) return describeExits(details);
    // Only a new container can have been slow to start, or wait for its peers.
    const advice = hasGotEdits(first) ? adviceOnFailure : await adviceOnLateStart(first, observed);
    return `${describeLateness(first, describeEdit(down))}${details}\n${advice}`;
  }
  const [stay, them] = down.length === 1 ? ["stays", "it"] : ["stay", "them"];
  const pace =
    budget === Infinity ? "its group changes only while all are up" : `maxUnavailable is ${budget}`;
  const limit = group.isSerial ? "nobody else would take requests" : pace;
  return (
    `${namesOf(down)} ${stay} down, and ${limit}.${details}\nBring ${them} up first, for example with \`up\` and the ` +
    "previous configuration."
  );
}

function describeLateness({ group }: ScheduledMember, edit?: string): string {
  const time = edit === undefined ? `after ${group.timeout} s` : `${group.timeout} s after ${edit}`;
  return `A workload is not ready ${time}.`;
}

function adviceOnLateStart(
  { name, group }: ScheduledMember,
  observed: ObservedMembers,
): Promise<string> {
  const { engine, kind } = observed.get(name) ?? {};
  return adviceOnLateWorkload(group.name, { name, engine }, kind);
}

function describeMembers(
  members: Members,
  observed: ObservedMembers,
  haveExited = false,
): Promise<string> {
  const reasons = members.map((member) => {
    const { name, failure, keepsExiting, restarts, health, beganAt = 0 } = member;
    // The log of a member that has kept its container also has the earlier deployments.
    const since = hasGotEdits(member) ? beganAt * 1000 : undefined;
    const fallback =
      health === "up" ? "it or its group was up only after the timeout" : "it has no container";
    const { engine, exitedAt, reason = fallback } = observed.get(name) ?? {};
    const hasExited = haveExited || failure === "exited" || keepsExiting;
    return [
      { name, engine, since, until: hasExited && exitedAt ? exitedAt + logDelay : undefined },
      hasExited ? `its container exited ${howOften(restarts)}` : reason,
    ] as const;
  });
  return describeWorkloads(new Map(reasons));
}

function describeHeldBack(schedule: Schedule): string[] {
  const waiting = schedule.members.filter(
    ({ phase, planned }) => phase === "waiting" && planned.isExpected,
  );
  const isBehind = ({ group }: ScheduledMember) => group.hasWorkload && !schedule.isDue(group);
  const kept = waiting.filter((member) => !isBehind(member) && !member.planned.isNew);
  const groups = new Set([
    ...waiting.filter(isBehind).map(({ group }) => group.name),
    ...schedule.tasks.flatMap(({ phase, starts = [] }) => (phase === "waiting" ? starts : [])),
  ]);
  return [
    ...(kept.length > 0
      ? [`${namesOf(kept)} ${kept.length === 1 ? "was" : "were"} not replaced.`]
      : []),
    ...(schedule.leaving.length > 0
      ? [
          `Members are removed only when all else has succeeded, so these stay: ${summarizeNames(schedule.leaving)}.`,
        ]
      : []),
    ...(groups.size > 0
      ? [`These groups wait for that, and stay as they were: ${[...groups].sort().join(", ")}.`]
      : []),
  ];
}
