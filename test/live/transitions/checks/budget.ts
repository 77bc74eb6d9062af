/** No more members are down, or get a bad version, than the settings and the headline allow. */
import type { Attempt } from "../attempt.ts";
import { countOf, payloadOf, valueAt } from "../baseStack.ts";
import type { Happening } from "../timeline.ts";
import { areTasks, namesOf, ofMembers, replacesNetwork, wasServing } from "./members.ts";

interface Limit {
  readonly title: string;
  readonly most: number;
  /** Default: it is for all members together. */
  readonly group?: string;
  /** Whether members count that leave for good. Swarm removes those at once, and the headline counts them apart. */
  readonly countsLeaving: boolean;
}

export function budgetFindings(attempt: Attempt): string[] {
  const limits = limitsOfSettings(attempt);
  return [
    ...[...limits, ...limitsOfHeadline(attempt)].flatMap((limit) => downAtOnce(attempt, limit)),
    ...limits.flatMap((limit) => spreadOfBadVersion(attempt, limit)),
  ];
}

function limitsOfSettings(attempt: Attempt): Limit[] {
  const { maxUnavailable = "auto" } = attempt.settings;
  const most = typeof maxUnavailable === "number" ? maxUnavailable : Infinity;
  // Every group handles the declared event.
  const rolls = maxUnavailable === "auto" && !replacesNetwork(attempt);
  const groups = new Set(ofMembers(attempt).map(({ group }) => group));
  const ofGroups = [...groups].map((group) => ({
    title: `the group ${group}`,
    most: rolls ? Math.max(1, Math.floor(countOf(attempt.settings, group) / 4)) : most,
    group,
    countsLeaving: false,
  }));
  if (areTasks(attempt)) return ofGroups;
  const withData = replacesNetwork(attempt) ? Infinity : 1;
  return [
    ...ofGroups,
    { title: "the cluster", most, countsLeaving: true },
    { title: "the group with data", most: withData, group: "db", countsLeaving: true },
  ];
}

function limitsOfHeadline({ preview = "" }: Attempt): Limit[] {
  const [, most] = /at most (\d+) of \d+ (?:is|are) down/.exec(preview) ?? [];
  return most ? [{ title: "the headline", most: Number(most), countsLeaving: false }] : [];
}

function happeningsWithin(attempt: Attempt, limit: Limit): Happening[] {
  return ofMembers(attempt).filter(({ group }) => group === (limit.group ?? group));
}

/** A member is down from its stop signal until its next container starts. One that leaves for good is down until it exits. */
function downAtOnce(attempt: Attempt, limit: Limit): string[] {
  const happenings = happeningsWithin(attempt, limit);
  const returns = ({ name, time }: Happening) =>
    happenings.some((other) => other.name === name && other.what === "start" && other.time > time);
  const down = new Set<string>();
  for (const happening of happenings) {
    const { name, what } = happening;
    // A member that was down before takes no permit.
    const counts = wasServing(attempt, happening) && (limit.countsLeaving || returns(happening));
    if (what === "stop" && counts) down.add(name);
    if (what === "start" || (what === "die" && !returns(happening))) down.delete(name);
    if (down.size > limit.most)
      return [`${[...down].join(", ")} were down at once, but ${limit.title} allows ${limit.most}`];
  }
  return [];
}

function spreadOfBadVersion(attempt: Attempt, limit: Limit): string[] {
  const { settings, before } = attempt;
  const hasBadWorkload = valueAt(settings, "groups.db.workload.environment.BROKEN") !== undefined;
  const isBad = ({ what, group }: Happening) =>
    (hasBadWorkload && what === "create" && group === "db") ||
    (payloadOf(settings) === "bad" && what === "refused bad");
  // A new member has nothing to lose.
  const reached = namesOf(happeningsWithin(attempt, limit).filter(isBad)).filter((name) =>
    before.members.has(name),
  );
  if (reached.length <= limit.most) return [];
  return [
    `a bad version has reached ${reached.join(", ")}, but ${limit.title} allows ${limit.most}`,
  ];
}
