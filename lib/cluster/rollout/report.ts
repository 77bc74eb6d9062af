/** Puts the progress and the failures of a schedule into words. */
import { howOften } from "../../docker/restarts.ts";
import { summarizeNames } from "../../serf/members.ts";
import { adviceOnExits, adviceOnLateWorkload, describeWorkloads } from "../containers/readiness.ts";
import type { ObservedMembers } from "./health.ts";
import type { ScheduledMember } from "./member.ts";
import type { Schedule } from "./schedule.ts";

type Members = readonly ScheduledMember[];

const namesOf = (members: Members): string => summarizeNames(members.map(({ name }) => name));

/** Of the members that need a permit. A change that the program has not expected counts once Pulumi has made it. */
function progressOf({ members }: Schedule): { readonly wanted: number; readonly done: number } {
  const wanted = members.filter(
    ({ permits, planned, isChanged }) =>
      permits !== Infinity && !planned.isNew && (planned.isExpected || isChanged),
  );
  const done = wanted.filter(({ isChanged, isComplete }) => isChanged && isComplete);
  return { wanted: wanted.length, done: done.length };
}

export function describeProgress(schedule: Schedule, cameUp: Members): string {
  if (cameUp.every(({ outcome }) => outcome === "reloaded"))
    return `${namesOf(cameUp)} stayed ready with the edited templates.`;
  if (!cameUp.some(({ planned }) => planned.isExpected)) return `${namesOf(cameUp)} came up.`;
  const { wanted, done } = progressOf(schedule);
  return `${namesOf(cameUp)} came up; ${done} of ${wanted} members have been replaced.`;
}

/** A paragraph for each group that has failed or stayed down, and then what has not happened because of that. */
export async function describeFailures(
  schedule: Schedule,
  observed: ObservedMembers,
  now: number,
): Promise<string[]> {
  const paragraphs: string[] = [];
  for (const members of Map.groupBy(schedule.members, ({ group }) => group).values()) {
    const failed = members.filter(({ failure }) => failure !== undefined);
    const overdue = members.filter((member) => member.isDown && member.isOverdue(now));
    if (failed.length > 0) paragraphs.push(await describeStop(schedule, failed, observed));
    else if (overdue.length > 0) paragraphs.push(await describeDown(schedule, overdue, observed));
  }
  return [...paragraphs, ...describeHeldBack(schedule)];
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
    ({ failure, isDown }) => failure === "exited" || (failure === "late" && isDown),
  );
  const details = await describeMembers([...new Set([...culprits, ...lost])], observed);
  if (permits === Infinity)
    return details && `A workload that this \`up\` has started did not keep running.${details}`;
  const { wanted, done } = progressOf(schedule);
  const progress = failed.some(({ planned }) => planned.isExpected)
    ? `: ${done} of ${wanted} ${wanted === 1 ? "member was" : "members were"} replaced successfully`
    : ` at ${namesOf(failed)}`;
  const late = group.hasWorkload ? culprits.find(({ failure }) => failure === "late") : undefined;
  const lines = [
    ...(lost.length > 0 ? [`${namesOf(lost)} went down in the meantime.`] : []),
    `The change has stopped${progress}, and no further member was touched. The next \`up\` repairs the cluster, with this ` +
      "configuration or the previous one.",
    ...(late ? [await describeLateWorkload(late, observed)] : []),
  ];
  return lines.join("\n") + details;
}

async function describeDown(
  { budget }: Schedule,
  down: Members,
  observed: ObservedMembers,
): Promise<string> {
  const { group } = down[0]!;
  const details = await describeMembers(down, observed);
  if (group.hasWorkload) {
    const isExiting = down.some(({ keepsExiting }) => keepsExiting);
    return (isExiting ? adviceOnExits : await describeLateWorkload(down[0]!, observed)) + details;
  }
  const [stay, them] = down.length === 1 ? ["stays", "it"] : ["stay", "them"];
  const limit = group.isSerial ? "nobody else would take requests" : `maxUnavailable is ${budget}`;
  return (
    `${namesOf(down)} ${stay} down, and ${limit}. Bring ${them} up first, for example with \`up\` and the previous ` +
    `configuration.${details}`
  );
}

async function describeLateWorkload(
  { name, group }: ScheduledMember,
  observed: ObservedMembers,
): Promise<string> {
  const { engine, kind } = observed.get(name) ?? {};
  return `A workload is not ready after ${group.timeout} s. ${await adviceOnLateWorkload(group.name, { name, engine }, kind)}`;
}

function describeMembers(members: Members, observed: ObservedMembers): Promise<string> {
  const reasons = members.map(({ name, failure, keepsExiting, restarts }) => {
    const { engine, reason = "it has no container" } = observed.get(name) ?? {};
    const hasExited = failure === "exited" || keepsExiting;
    return [
      { name, engine },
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
    ...(groups.size > 0
      ? [
          `These groups wait for that, and were not started or replaced: ${[...groups].sort().join(", ")}.`,
        ]
      : []),
  ];
}
