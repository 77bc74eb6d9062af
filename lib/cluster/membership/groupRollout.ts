/**
 * The rollout order within a group with a workload. A member is up if its workload is ready and the cluster sees it.
 *
 * - **Availability.** A member that is up is taken down only while its whole group is up. The one exception is
 *   in {@link GroupRollout.lastResort}.
 * - **Containment.** A version that does not come up reaches no member that was up when that version started.
 * - **A way out.** Members that are down are replaced first and together, since their readiness may need a quorum.
 *   Members that are to be deleted do not count, and neither do other groups.
 */
import type { WorkloadStates } from "../containers/workloadStates.ts";
import { among, downMembers, evaluateStep, isAlreadyDown, type RolloutView } from "./rollout.ts";

/** A group whose members have a workload, before or after the change. */
export interface WorkloadGroup {
  readonly name: string;
  readonly members: readonly string[];
  /** Its running members that have to be replaced. */
  readonly replaced: readonly string[];
  /** Whether those return to the version that another member already had before them. */
  readonly isReverted: boolean;
  /** How many of its members may be replaced at once. */
  readonly limit: number;
  /** Seconds until a new member must be ready. */
  readonly timeout: number;
  /** Seconds. */
  readonly minUptime: number;
}

export interface GroupView {
  readonly states: WorkloadStates;
  /** Why members of the group are not up, by member. */
  readonly down: ReadonlyMap<string, string>;
  /** The group's members that are known to be down. For the others the check may have failed, or the views differ. */
  readonly broken: readonly string[];
  /** The members without a workload that are down. */
  readonly agentsDown: readonly string[];
}

/** @param agents the members without a workload that count. */
export function viewOfGroup(
  { members, replaced }: WorkloadGroup,
  agents: readonly string[],
  observed: RolloutView,
  states: WorkloadStates,
): GroupView {
  const down = new Map<string, string>();
  for (const name of members) {
    const reason = states.has(name) ? states.get(name)!.reason : "it has no container";
    if (reason !== undefined) down.set(name, reason);
  }
  const ready = members.filter((name) => !down.has(name));
  // An agent whose workload is not ready may not have joined, and then sees nobody.
  const cluster = among(observed, [...agents, ...ready]);
  const broken = members.filter((name) =>
    down.has(name) ? !states.get(name)?.isUnknown : isAlreadyDown(name, cluster),
  );
  const agentsDown = downMembers(among(observed, agents));
  for (const [name, reason] of evaluateStep(ready, cluster, agentsDown).failures)
    down.set(name, reason);
  // A version that exits after `minUptime` is ready between its restarts, and must not spread in the next `up`.
  for (const name of ready) {
    if (states.get(name)!.isCrashLooping && !replaced.includes(name))
      down.set(name, "its container has just been restarted");
  }
  return { states, down, broken, agentsDown };
}

/** Seconds in which a group gets over a disturbance, such as an election. Its members then need `minUptime` again. */
const recoveryTime = 10;

export class GroupRollout {
  readonly group: WorkloadGroup;
  #waiting: readonly string[];
  /** The members that stayed up when others were last taken down. If they go down too, the change is to blame. */
  #peers: readonly string[] = [];
  #hasTakenDown = false;
  /** Since when members have been broken, in milliseconds. */
  #brokenSince = new Map<string, number>();

  constructor(group: WorkloadGroup) {
    this.group = group;
    this.#waiting = group.replaced;
  }

  /** The members that have not been given their rollout slot. */
  get waiting(): readonly string[] {
    return this.#waiting;
  }

  /** Whether a member that was up has been replaced. */
  get hasTakenDown(): boolean {
    return this.#hasTakenDown;
  }

  /**
   * The waiting members that are down anyway. More than the group's limit are returned only when they have had time to
   * recover, and the result is undefined until then.
   */
  repairs({ states, down, broken }: GroupView, now: number): string[] | undefined {
    const { members, limit, minUptime } = this.group;
    this.#brokenSince = new Map(broken.map((name) => [name, this.#brokenSince.get(name) ?? now]));
    // Pulumi deletes all members when it replaces their network, without waiting for their slots.
    const deleted = this.#waiting.filter((name) => !states.has(name));
    if (deleted.length > 0) return deleted;
    const names = this.#waiting.filter(
      (name) => broken.includes(name) && !this.#peers.includes(name),
    );
    if (members.filter((name) => down.has(name)).length <= limit) return names;
    const staysBroken = (name: string) =>
      now - this.#brokenSince.get(name)! >= (recoveryTime + minUptime) * 1000;
    return names.every(staysBroken) ? names : undefined;
  }

  /** The members to replace next. Empty if the group's change is complete, and undefined if it has to wait. */
  next(view: GroupView, maxUnavailable: number, now: number): string[] | undefined {
    const repairs = this.repairs(view, now);
    if (repairs === undefined || repairs.length > 0) return repairs;
    if (view.down.size > 0) return undefined;
    const room = Math.min(this.group.limit, maxUnavailable - view.agentsDown.length);
    return room > 0 || this.#waiting.length === 0 ? this.#waiting.slice(0, room) : undefined;
  }

  /**
   * The members to replace when waiting has not helped, so that no state needs a manual step: those that still cannot be
   * checked, or else a minority that is being reverted. Its version is up itself, but has taken all others down.
   */
  lastResort({ states, down, agentsDown }: GroupView): string[] {
    if (this.#hasTakenDown || agentsDown.length > 0) return [];
    const unknown = this.#waiting.filter((name) => states.get(name)?.isUnknown);
    if (unknown.length > 0) return unknown;
    const { members, replaced, isReverted } = this.group;
    const others = members.filter((name) => !replaced.includes(name));
    const isToBlame =
      isReverted && replaced.length <= others.length && others.every((name) => down.has(name));
    return isToBlame ? [...this.#waiting] : [];
  }

  /** Notes that members have been given their rollout slot. */
  take(names: readonly string[], { states, down }: GroupView): void {
    this.#waiting = this.#waiting.filter((name) => !names.includes(name));
    if (names.every((name) => down.has(name))) return;
    this.#hasTakenDown = true;
    // A member that keeps exiting is up only by chance.
    this.#peers = this.#waiting.filter((name) => !states.get(name)?.isCrashLooping);
  }
}
