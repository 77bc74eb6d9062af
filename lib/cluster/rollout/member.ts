/** One member's way through a change: it waits, Pulumi changes it or not, and it comes up or fails. Times are in seconds. */
import { keepsExiting } from "../../docker/restarts.ts";
import type { GraphGroup, GraphMember } from "./graph.ts";
import { type Mount } from "../../docker/mounts.ts";

/**
 * - `recovering`: ready, but Docker has restarted it too recently for it to count as stable.
 * - `disputed`: ready, but the members do not agree that it is alive.
 * - `unknown`: runs, but has not answered. It may be up, so it goes only with the care that a member gets that is.
 * - `unanswered`: runs, but no agent at all has answered. The host is probably overloaded, so it does not go.
 * - `unready`: runs, and may serve, but is not ready, or is cut off from all others.
 * - `broken`: its container is stopped, or keeps exiting.
 */
export type Health =
  | "up"
  | "recovering"
  | "disputed"
  | "paused"
  | "unknown"
  | "unanswered"
  | "unready"
  | "broken"
  | "gone";

export interface MemberState {
  readonly health: Health;
  readonly restarts: number;
  /** Those of its workload. Default: none. */
  readonly volumes?: readonly Mount[];
}

/**
 * What was done to a member.
 *
 * - `reloaded`: it has got edited templates.
 * - `updated`: it has run declared events.
 * - `rejected`: one of those has failed, or its `preStopCommand`.
 */
export type Outcome = "unchanged" | "replaced" | "reloaded" | "updated" | "rejected";

/** The time in which a group gets over a disturbance, such as an election. Its members then need `minUptime` again. */
export const recoveryTime = 10;

export function settleTimeOf({ minUptime = 0 }: GraphGroup): number {
  return recoveryTime + minUptime;
}

export class ScheduledMember {
  readonly planned: GraphMember;
  readonly group: GraphGroup;
  /** How many permits its group has. */
  readonly permits: number;
  phase: "waiting" | "changing" | "done" = "waiting";
  outcome: Outcome = "unchanged";
  health: Health;
  restarts = 0;
  hasPermit = false;
  /** Whether it was up when it got its permit, or may have been. Its failure is then this change's doing. */
  wasUp = false;
  /** Whether it has been up since it was changed. */
  hasComeUp = false;
  /** Whether this is its workload's first start on its volumes. */
  isInitializing = false;
  /** The members that were up when it got its permit, and must be up for the permit to return. */
  witnesses: readonly ScheduledMember[] = [];
  /** `deferred`: its turn has left out the declared events. `resumed`: it has got a second turn for them. */
  events: "due" | "deferred" | "resumed" = "due";
  /** After a failure, no further member of its group gets a permit. */
  failure: "late" | "exited" | "rejected" | undefined;
  /** When its turn began. Undefined while it waits. */
  beganAt: number | undefined;
  #changedAt = 0;
  #downSince: number | undefined;
  /** When it was first seen down since the change last made progress. Unlike `#downSince`, that ends a wait for a member that flaps. */
  #stall: { readonly since: number; readonly restarts: number } | undefined;
  /** Undefined while it may exit, as many programs do until their peers are there. */
  #acceptedRestarts: number | undefined;

  constructor(planned: GraphMember, group: GraphGroup, permits: number) {
    this.planned = planned;
    this.group = group;
    this.permits = permits;
    this.health = planned.isNew ? "gone" : "up";
  }

  get name(): string {
    return this.planned.name;
  }

  /** Whether its health decides anything. */
  get isWatched(): boolean {
    return this.group.hasWorkload || this.permits !== Infinity;
  }

  get isChanged(): boolean {
    return this.outcome !== "unchanged";
  }

  /**
   * Always false if it is not watched. A member that has just restarted counts as up while it waits, so that it can be
   * replaced. Afterwards it counts as down, so that a version which crashes now and then does not spread.
   */
  get isDown(): boolean {
    if (!this.isWatched || this.phase === "changing") return this.isWatched;
    // Pulumi has left it out.
    if (this.planned.isAdded && !this.isChanged) return false;
    if (this.phase === "done") return this.health !== "up";
    return !this.planned.isNew && this.health !== "up" && this.health !== "recovering";
  }

  /** Whether it is down anyway, so that Pulumi cannot make it worse by stopping halfway. */
  get hasNothingToLose(): boolean {
    const { isNew = false, wasStopped = false } = this.planned;
    return isNew || (this.isWatched ? this.isDown : wasStopped && !this.isChanged);
  }

  /** Whether it has a workload that is missing or down, and that this change may bring up. */
  get needsRepair(): boolean {
    if (!this.group.hasWorkload || this.planned.isSkipped || this.isComplete) return false;
    return this.hasNothingToLose;
  }

  /** Whether it is up, or was when it got its permit. */
  get isServing(): boolean {
    return this.hasPermit ? this.wasUp : ["up", "recovering"].includes(this.health);
  }

  /** Whether the rest of its group takes its traffic during its turn. A member with data has none to stand in for it. */
  get hasSubstitutes(): boolean {
    const { hasWorkload, hasData, members } = this.group;
    return hasWorkload && !hasData && this.permits < members.length;
  }

  /** Whether it is up with the version that the rest of its group is to get. */
  get provesVersion(): boolean {
    const { isSkipped, isCanary } = this.planned;
    const hasVersion = !isSkipped && !isCanary && this.events !== "deferred";
    return hasVersion && this.phase === "done" && this.health === "up";
  }

  /** Whether Pulumi may have deleted its container, and not yet created the next one. */
  get isInPulumisHands(): boolean {
    return this.phase === "changing" && !this.planned.isNew && !this.planned.isSkipped;
  }

  /** Whether the schedule is done with it. If it is missing, or others do not see it, the convergence check reports that. */
  get isComplete(): boolean {
    const isReady = !this.group.hasWorkload || ["up", "disputed", "gone"].includes(this.health);
    return this.phase === "done" && !this.hasPermit && this.failure === undefined && isReady;
  }

  /** Whether it has exited again and again while the change has waited for it. */
  get keepsExiting(): boolean {
    return (
      this.phase === "done" &&
      this.#stall !== undefined &&
      keepsExiting(this.restarts, this.#stall.restarts)
    );
  }

  downTime(now: number): number {
    return now - (this.#downSince ?? now);
  }

  /**
   * Whether more waiting is useless: its timeout has passed, or it keeps exiting. A member that is ready after a restart
   * needs both, since it counts as up within a minute unless it exits again.
   */
  isOverdue(now: number): boolean {
    const isLate = now - (this.#stall?.since ?? now) > this.group.timeout;
    return this.health === "recovering" ? isLate && this.keepsExiting : isLate || this.keepsExiting;
  }

  /** Gives it its whole timeout again, since what it needs may just have started. */
  extendDeadline(): void {
    this.#stall = undefined;
  }

  resume(): void {
    this.phase = "waiting";
    this.events = "resumed";
  }

  grant(witnesses: readonly ScheduledMember[]): void {
    this.hasPermit = true;
    this.wasUp = !this.isDown || this.health === "unknown";
    this.witnesses = this.wasUp ? witnesses : [];
  }

  finish(outcome: Outcome, now: number): void {
    this.phase = "done";
    this.outcome = outcome;
    if (outcome === "rejected") this.failure = outcome;
    if (outcome === "unchanged" || this.permits === Infinity) this.hasPermit = false;
    if (outcome === "unchanged") return;
    if (outcome === "replaced") this.restarts = 0;
    if (this.wasUp) this.#acceptedRestarts = this.restarts;
    this.health = "unready";
    this.#changedAt = this.#downSince = now;
  }

  observe({ health, restarts, volumes = [] }: MemberState, now: number): void {
    const { wasPaused, displaces } = this.planned;
    // It has no container yet, but stands for the running one that it stops.
    if (displaces && this.phase === "waiting") return;
    // A pause that began during this `up` is somebody's work in progress. An older one was forgotten.
    this.health = health === "paused" && wasPaused ? "unready" : health;
    this.restarts = restarts;
    this.#downSince = this.isDown ? (this.#downSince ?? now) : undefined;
    if (this.isDown) this.#stall ??= { since: now, restarts };
    if (!this.isChanged) return;
    this.hasComeUp ||= health === "up";
    // See lib/cluster/data/firstStarts.ts.
    this.isInitializing =
      this.outcome === "replaced" && this.planned.startsEmpty === true && volumes.length > 0;
    if (this.isInitializing) this.#acceptedRestarts = 0;
    if (["up", "recovering", "disputed"].includes(health)) this.#acceptedRestarts ??= restarts;
    if (this.group.hasWorkload && restarts > (this.#acceptedRestarts ?? Infinity))
      this.failure ??= "exited";
  }

  /** Returns the permit or fails, once all members have been observed. */
  settle(now: number): void {
    if (this.phase !== "done" || !this.hasPermit || this.failure !== undefined) return;
    const elapsed = now - this.#changedAt;
    const isBack = ![this, ...this.witnesses].some(
      (member) => member.phase !== "changing" && member.isDown,
    );
    // A repaired workload may need a quorum of members that are still to be repaired. So it returns its permit after a
    // while even if it is not ready.
    const needsOthers = this.group.hasWorkload && !this.wasUp;
    if (isBack) this.hasPermit = false;
    else if (
      this.health !== "recovering" &&
      this.outcome === "replaced" &&
      keepsExiting(this.restarts)
    )
      this.failure = "exited";
    else if (needsOthers) this.hasPermit = elapsed <= settleTimeOf(this.group);
    else if (elapsed > this.group.timeout) this.failure = "late";
  }
}
