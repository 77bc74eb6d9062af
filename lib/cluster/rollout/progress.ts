/** Puts the progress of a schedule into words. */
import { byUsage } from "../../output/advice.ts";
import { summarizeNames } from "../../output/names.ts";
import type { Reasons } from "../../output/waits.ts";
import type { ObservedMembers } from "./health.ts";
import type { ScheduledMember } from "./member.ts";
import type { Schedule } from "./schedule.ts";
import { patience, type UserTasks } from "./userTasks.ts";

export type Members = readonly ScheduledMember[];

export const namesOf = (members: Members): string =>
  summarizeNames(members.map(({ name }) => name));

/** Of the members that need a permit. A change that the program has not expected counts once Pulumi has made it. */
export function progressOf({ members }: Schedule): {
  readonly wanted: number;
  readonly done: number;
} {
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
  if (cameUp.every(({ outcome }) => outcome === "updated"))
    return `${namesOf(cameUp)} came up with the declared events.`;
  if (!cameUp.some(({ planned }) => planned.isExpected)) return `${namesOf(cameUp)} came up.`;
  const { wanted, done } = progressOf(schedule);
  return `${namesOf(cameUp)} came up; ${done} of ${wanted} members have been replaced.`;
}

/** Why the members that are down are so. Pulumi shows by itself which ones it works on. */
export function reasonsToWait({ members }: Schedule, observed: ObservedMembers): Reasons {
  return members
    .filter(({ isDown, phase }) => isDown && phase !== "changing")
    .flatMap(({ name }) => {
      const reason = observed.get(name)?.reason;
      return reason === undefined ? [] : [[name, reason] as const];
    });
}

/** Seconds after which a wait for the user's tasks is explained. */
const silentWait = 10;

/** Returns a function that has a sentence when members have waited long for the user's tasks, and when that wait ends. */
export function waitExplainer(
  schedule: Schedule,
  userTasks: UserTasks,
): (now: number) => string | undefined {
  let waitingSince: number | undefined;
  let isExplained = false;
  return (now) => {
    const hasChanges = schedule.members.some(
      ({ phase, planned }) => phase === "waiting" && planned.isExpected,
    );
    const isWaiting =
      userTasks.holdsMembers && (isExplained || (hasChanges && schedule.held.length > 0));
    waitingSince = isWaiting ? (waitingSince ?? now) : undefined;
    const isLong = now - (waitingSince ?? now) >= silentWait;
    if (isLong === isExplained) return undefined;
    isExplained = isLong;
    const resources = summarizeNames(userTasks.running);
    if (isLong && resources === "") return "The members wait for another cluster of this program.";
    if (isLong)
      return (
        `The members wait up to ${patience} s for ${resources}, which you have added to ${byUsage("index.ts", "the program")}. Give a ` +
        `resource that needs the members \`dependsOn: ${byUsage("[seed, joiners]", "[cluster]")}\`.`
      );
    return resources === ""
      ? "The members no longer wait for your resources."
      : `The members no longer wait for ${resources}.`;
  };
}
