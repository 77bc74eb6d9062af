/** Which members of one group may go next. `schedule.ts` weighs the groups against each other. */
import type { GraphGroup } from "./graph.ts";
import type { ScheduledMember } from "./member.ts";

export interface Group extends Omit<GraphGroup, "members"> {
  readonly members: readonly ScheduledMember[];
  readonly permits: number;
  /** Whether it uses only one permit until a member is up with the declared version. */
  readonly beginsWithOne: boolean;
  readonly settleTime: number;
}

export const isWaiting = ({ phase }: ScheduledMember): boolean => phase === "waiting";
export const isUnready = (member: ScheduledMember): boolean =>
  isWaiting(member) && ["unready", "unknown"].includes(member.health);

/**
 * The next members that run but are not ready. If more are down than the group has permits, the cause may be temporary, or
 * a member may be starting, so they first get time to recover. One whose state is unknown may still serve, so it
 * waits while another is known to be down.
 */
export function repairsOf(
  { members, permits, hasWorkload, settleTime }: Group,
  now: number,
): ScheduledMember[] {
  if (permits === Infinity) return [];
  const down = members.filter(({ isDown }) => isDown);
  const hasSettled = (member: ScheduledMember) =>
    member.phase !== "changing" && member.downTime(now) > settleTime;
  const mayGo = !hasWorkload || down.length <= permits || down.every(hasSettled);
  const isKnownDown = ({ phase, health }: ScheduledMember) =>
    phase === "changing" || health !== "unknown";
  const due = down.some(isKnownDown) ? down.filter(isKnownDown) : down;
  return mayGo ? due.filter(isUnready).sort(byPriority).slice(0, permits) : [];
}

/** How many running members may go in the next step. */
function stepSizeOf({ members, permits, beginsWithOne }: Group): number {
  return beginsWithOne && !members.some(({ provesVersion }) => provesVersion) ? 1 : permits;
}

/** The next members as far as their own group is concerned. Members that serve together go only while all of them are up. */
export function candidatesOf(group: Group, now: number): ScheduledMember[] {
  const { members, permits, hasWorkload, hasEvents, isSerial } = group;
  const waiting = members.filter(
    (member) => isWaiting(member) && !["paused", "unanswered"].includes(member.health),
  );
  if (permits === Infinity) return waiting;
  const isWhole = !members.some(({ isDown }) => isDown);
  if (
    (hasWorkload || isSerial || (hasEvents && group.beginsWithOne)) &&
    !isWhole &&
    !isToBlame(group, now)
  )
    return [];
  // A member that has just restarted goes first. If Pulumi leaves it as it is, it already has the wanted version, which
  // may be what crashes it. It then counts as down, and that version reaches no further member.
  const recovering = waiting.filter(({ health }) => health === "recovering");
  return (recovering.length > 0 ? recovering : waiting)
    .sort(byPriority)
    .slice(0, stepSizeOf(group));
}

/**
 * Whether the user is reverting a bad change that has made the other members fail. It has reached at most half of the group,
 * or the members of one step.
 */
function isToBlame(group: Group, now: number): boolean {
  const waiting = group.members.filter(isWaiting);
  const others = group.members.filter((member) => !isWaiting(member));
  return (
    others.length > 0 &&
    waiting.length <= Math.max(others.length, group.permits) &&
    others.every((other) => other.isDown && other.isOverdue(now)) &&
    (group.isReverted === true || revertsUnexpected(group, waiting, others))
  );
}

/**
 * Whether the waiting members would get back what another has had all along, although their spec stays. That is so if only
 * they lack the proven events and templates, or if a transform has replaced them since Pulumi created one that it keeps.
 */
function revertsUnexpected(
  { hasProvenEdits = false }: Group,
  waiting: readonly ScheduledMember[],
  others: readonly ScheduledMember[],
): boolean {
  const isAhead = ({ planned: own, isChanged }: ScheduledMember) =>
    waiting.every(({ planned }) => {
      const isNewer = !isChanged && (planned.createdAt ?? 0) > (own.createdAt ?? Infinity);
      return !planned.isExpected && (isNewer || (planned.isBehind && !own.isBehind));
    });
  return hasProvenEdits && others.some((other) => !other.planned.isSkipped && isAhead(other));
}

/** The expected members come first in their stage, so that those which Pulumi leaves as they are do not shorten a step. */
export function byPriority(a: ScheduledMember, b: ScheduledMember): number {
  const rankOf = ({ planned }: ScheduledMember) => (planned.isExpected ? 0 : 1);
  return a.group.stage - b.group.stage || rankOf(a) - rankOf(b);
}
