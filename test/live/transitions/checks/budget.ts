/** No more members are down, or get a bad version, than the settings and the headline allow. */
import type { Attempt } from "../attempt.ts";
import { payloadOf, valueAt } from "../baseStack.ts";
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
  const { maxUnavailable } = attempt.settings;
  const most = typeof maxUnavailable === "number" ? maxUnavailable : Infinity;
  if (areTasks(attempt)) {
    const groups = new Set(ofMembers(attempt).map(({ group }) => group));
    return [...groups].map((group) => ({
      title: `the service ${group}`,
      most,
      group,
      countsLeaving: false,
    }));
  }
  const withData = replacesNetwork(attempt) ? Infinity : 1;
  return [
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
