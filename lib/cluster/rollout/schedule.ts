/**
 * Answers "who may go now?". It knows neither Pulumi nor Docker: `driver.ts` feeds it in an `up`, and `simulate.ts` for a
 * review. Times are in seconds. docs/cluster/changes.md has the rules for users.
 *
 * - **Budget.** A running member goes only with a permit, which returns when the member and its witnesses are up.
 * - **Containment.** After a member has failed, its group gets no further permit, so its version does not spread.
 * - **A way out.** Members that are down go first, and never hold back what they wait for.
 * - **Nobody is stranded.** Pulumi stops wherever it is when a resource fails. So no running member goes while a task
 *   runs, be it the cluster's or a user's, and the schedule ends only when nothing is under way.
 */
import { keepsExiting } from "../../docker/restarts.ts";
import { type Graph, type GraphTask, permitsOf, withUpstream } from "./graph.ts";
import { byPriority, candidatesOf, type Group, isUnready, isWaiting, repairsOf } from "./group.ts";
import {
  type MemberState,
  type Outcome,
  recoveryTime,
  ScheduledMember,
  settleTimeOf,
} from "./member.ts";
import { budgetOf } from "../../settings/maxUnavailable.ts";

export interface ScheduledTask extends GraphTask {
  phase: "waiting" | "running" | "done" | "failed";
}

/**
 * What keeps running members from going, apart from the schedule's own rules.
 *
 * - `preparing`: images, network and volumes are not there yet. A permit could be minutes old when it is used.
 * - `userTasks`: a user's resources run, or wait to.
 */
export type Hold = "preparing" | "userTasks";

const hasActivePermit = ({ hasPermit, failure }: ScheduledMember): boolean =>
  hasPermit && failure === undefined;
const hasFailure = ({ failure }: ScheduledMember): boolean => failure !== undefined;

export class Schedule {
  readonly members: readonly ScheduledMember[];
  readonly tasks: readonly ScheduledTask[];
  readonly budget: number;
  /** The names of the members that leave if the schedule succeeds. */
  readonly leaving: readonly string[];
  readonly #groups: readonly Group[];
  /** By group, all that it waits for. */
  readonly #upstream: ReadonlyMap<string, ReadonlySet<string>>;
  /** The groups, tasks and apps that nothing has to wait for any more. */
  readonly #complete = new Set<string>();
  /** When the cluster was first observed, or last changed after that. */
  #progressAt: number | undefined;
  #hold: Hold | undefined;

  constructor(graph: Graph) {
    this.budget = budgetOf(graph.maxUnavailable);
    this.#groups = graph.groups.map((group) => {
      const permits = permitsOf(group, graph.maxUnavailable);
      const members = group.members.map((member) => new ScheduledMember(member, group, permits));
      const beginsWithOne = graph.maxUnavailable === "auto";
      return { ...group, members, permits, beginsWithOne, settleTime: settleTimeOf(group) };
    });
    this.members = this.#groups.flatMap(({ members }) => members);
    this.tasks = graph.tasks.map((task) => ({ ...task, phase: "waiting" }));
    this.leaving = graph.leaving?.flat().map(({ name }) => name) ?? [];
    this.#upstream = new Map(
      graph.groups.map(({ name, after }) => [name, withUpstream(graph, after)]),
    );
  }

  /** Whether Pulumi is working on a member or a task. */
  get isBusy(): boolean {
    return this.#hasTask("running") || this.members.some(({ phase }) => phase === "changing");
  }

  get hasSucceeded(): boolean {
    return (
      this.members.every(({ isComplete }) => isComplete) &&
      this.tasks.every(({ phase }) => phase === "done")
    );
  }

  /**
   * The members that have been taken down, or may have been, and that have neither come up nor failed. There are none
   * while images and network are prepared, since Pulumi waits for those.
   */
  get underWay(): ScheduledMember[] {
    if (this.#hold === "preparing") return [];
    return this.members.filter((member) => member.isInPulumisHands || hasActivePermit(member));
  }

  /** The members whose group is due, and that wait for the {@link Hold} to end. */
  get held(): ScheduledMember[] {
    return this.members.filter(
      (member) => isWaiting(member) && this.isDue(member.group) && this.#isHeld(member),
    );
  }

  isDue({ after }: Pick<GraphTask, "after">): boolean {
    return after.every((name) => this.#complete.has(name));
  }

  /** @param states by member; one that is missing is gone. They must have been read after the last {@link finish}. */
  observe(states: ReadonlyMap<string, MemberState>, now: number): void {
    this.#progressAt ??= now;
    for (const member of this.members) {
      if (member.phase === "changing") continue;
      member.observe(states.get(member.name) ?? { health: "gone", restarts: 0 }, now);
    }
    for (const member of this.members) member.settle(now);
  }

  finish(member: ScheduledMember, outcome: Outcome, now: number): void {
    member.finish(outcome, now);
    if (member.isChanged) this.#noteProgress(now);
    else for (const other of this.members) if (!other.isDown) other.extendDeadline();
  }

  finishTask(task: ScheduledTask, hasSucceeded: boolean, now: number): void {
    task.phase = hasSucceeded ? "done" : "failed";
    if (hasSucceeded)
      for (const name of [task.name, ...(task.starts ?? [])]) this.#complete.add(name);
    this.#noteProgress(now);
  }

  /** What may begin now. It counts as begun from here on. */
  next(now: number, hold?: Hold): { members: ScheduledMember[]; tasks: ScheduledTask[] } {
    this.#hold = hold;
    this.#deferOrResumeEvents(now);
    for (const { name, members } of this.#groups)
      if (members.every(({ isComplete }) => isComplete)) this.#complete.add(name);
    const due = this.#groups.filter((group) => this.isDue(group));
    const free = due.flatMap(({ members }) =>
      members.filter((member) => this.#needsNoPermit(member) && !this.#isHeld(member)),
    );
    for (const member of free) member.phase = "changing";

    // A task may need a group that is being repaired, and should not interrupt one that has begun.
    const isResuming = this.members.some(
      ({ events, isComplete }) => events === "resumed" && !isComplete,
    );
    const dueTasks = this.tasks.filter(
      (task) => task.phase === "waiting" && this.isDue(task) && !isResuming,
    );
    const isUrgent = ({ members }: Group) =>
      members.some((member) => isUnready(member) || member.isChanged);
    const open = due.filter(
      (group) => this.#mayGetPermits(group) && (dueTasks.length === 0 || isUrgent(group)),
    );
    const competing = this.budget === Infinity ? open.map((group) => [group]) : [open];
    const granted = competing.flatMap((groups) => this.#nextStep(groups, now));
    for (const member of granted) member.grant(this.#witnessesOf(member, granted));
    for (const member of granted) member.phase = "changing";
    for (const member of [...free, ...granted]) member.beganAt = now;

    const tasks = this.members.some(hasActivePermit) || this.#awaitsRepair(now) ? [] : dueTasks;
    for (const task of tasks) task.phase = "running";
    return { members: [...free, ...granted], tasks };
  }

  /** Whether all is done, or more waiting is useless. Ask after {@link next}. */
  isOver(now: number): boolean {
    if (this.isBusy || this.members.some(hasActivePermit) || this.#awaitsRepair(now)) return false;
    if (this.hasSucceeded || this.#hasTask("failed")) return true;
    if (this.held.length > 0) return false;
    const failed = this.members.filter(hasFailure);
    const isGivenUp = (member: ScheduledMember) =>
      member.isOverdue(now) ||
      failed.some(({ group, witnesses }) => group === member.group || witnesses.includes(member));
    // A member can reject a change in a cluster that is never observed, because none is watched.
    const hasBegun = this.#progressAt !== undefined || failed.length > 0;
    return hasBegun && this.members.filter(({ isDown }) => isDown).every(isGivenUp);
  }

  #hasTask(...phases: ScheduledTask["phase"][]): boolean {
    return this.tasks.some(({ phase }) => phases.includes(phase));
  }

  #noteProgress(now: number): void {
    if (this.#progressAt !== undefined) this.#progressAt = now;
    for (const member of this.members) member.extendDeadline();
  }

  /**
   * The repair of a workload or an app may wait for the plain members, whose handlers may need it. So those members
   * run their events in a second turn, when the repairs have succeeded or one has failed.
   */
  #deferOrResumeEvents(now: number): void {
    const repairs = this.members.filter(({ needsRepair }) => needsRepair);
    const repairsApp = this.tasks.some(({ isRepair, phase }) => isRepair && phase !== "done");
    const isRepairing =
      (repairs.length > 0 || repairsApp) &&
      !repairs.some((member) => hasFailure(member) || member.isOverdue(now));
    for (const member of this.members) {
      const { group, events, phase, isChanged } = member;
      if (group.hasWorkload || !group.hasEvents || events === "resumed" || isChanged) continue;
      if (phase === "waiting") member.events = isRepairing ? "deferred" : "due";
      if (phase === "done" && events === "deferred" && !isRepairing) member.resume();
    }
  }

  /**
   * A hold applies to the members that run. But a user's resource may be waiting for a joiner that is down, whose repair
   * waits for the seed. So while there are such joiners, user tasks hold back only the members that are expected to change.
   */
  #isHeld(member: ScheduledMember): boolean {
    const { isExpected, isSkipped } = member.planned;
    if (this.#hold === undefined || member.hasNothingToLose || isSkipped) return false;
    if (this.#hold === "preparing" || isExpected) return true;
    return !this.members.some((other) => isWaiting(other) && other.hasNothingToLose);
  }

  /**
   * A member needs none if it is gone or broken, or its group has no limit. The exception: if db-2 crashes after db-1 was
   * replaced, the new version has probably caused that. So db-2 is not repaired with it.
   */
  #needsNoPermit(member: ScheduledMember): boolean {
    if (!isWaiting(member)) return false;
    if (!member.isWatched || member.planned.isSkipped || member.health === "gone") return true;
    const isWitnessOf = ({ hasPermit, witnesses }: ScheduledMember) =>
      hasPermit && witnesses.includes(member);
    return member.health === "broken" && !this.members.some(isWitnessOf);
  }

  /**
   * Permits go out in steps, each when all of the previous step have returned, and never beside a task. With a budget, a
   * member that this change has broken stops all groups. One that was down before stops only its own.
   */
  #mayGetPermits({ members }: Group): boolean {
    if (this.#progressAt === undefined || this.#hasTask("running", "failed")) return false;
    if (members.some((member) => member.hasPermit || hasFailure(member))) return false;
    const holdsBudget = (member: ScheduledMember) =>
      hasActivePermit(member) || (hasFailure(member) && member.wasUp);
    return this.budget === Infinity || !this.members.some(holdsBudget);
  }

  /**
   * Repairs go first. Otherwise a step fills the budget with members of one stage, once no other member is starting.
   *
   * @param groups those that share a budget.
   */
  #nextStep(groups: readonly Group[], now: number): ScheduledMember[] {
    const repairs = groups.flatMap((group) => repairsOf(group, now));
    if (repairs.length > 0) return repairs.slice(0, this.budget);
    const down = this.budget === Infinity ? [] : this.members.filter(({ isDown }) => isDown);
    const candidates = groups
      .flatMap((group) => candidatesOf(group, now))
      .filter((member) => !this.#isHeld(member));
    const step: ScheduledMember[] = [];
    for (const member of candidates.toSorted(byPriority)) {
      const counted = down.filter((other) => this.#countsAgainst(other, member, now));
      const isStarting = counted.some(
        ({ phase, isChanged, hasComeUp }) => phase === "changing" || (isChanged && !hasComeUp),
      );
      const isInStage = member.group.stage === (step[0] ?? member).group.stage;
      if (!isStarting && isInStage && counted.length + step.length < this.budget) step.push(member);
    }
    return step;
  }

  /**
   * Whether `down` uses up a permit that `member` needs. A joiner that waits for the seed does not, or neither could go.
   * A broken workload of another group does only until its timeout, so that one bad group does not block all changes.
   */
  #countsAgainst(down: ScheduledMember, member: ScheduledMember, now: number): boolean {
    if (isWaiting(down) && this.#upstream.get(down.group.name)!.has(member.group.name))
      return false;
    if (!down.group.hasWorkload || down.phase === "changing") return true;
    // Within a group, `candidatesOf` has decided.
    if (down.group === member.group) return false;
    // Pulumi probably leaves an unexpected member as it is, which is not worth a long wait.
    const patience = member.planned.isExpected
      ? down.group.timeout
      : Math.min(down.group.timeout, recoveryTime);
    return down.downTime(now) <= patience && !keepsExiting(down.restarts);
  }

  #witnessesOf(member: ScheduledMember, step: readonly ScheduledMember[]): ScheduledMember[] {
    if (member.permits === Infinity) return [];
    const isNeeded = ({ group }: ScheduledMember) =>
      group === member.group || (this.budget !== Infinity && !group.hasWorkload);
    return this.members.filter(
      (other) => other.health === "up" && isNeeded(other) && !step.includes(other),
    );
  }

  /** Whether `repairsOf` is still giving a group time to recover. */
  #awaitsRepair(now: number): boolean {
    return this.#groups.some(
      (group) =>
        group.members.some(isUnready) &&
        this.isDue(group) &&
        this.#mayGetPermits(group) &&
        now - this.#progressAt! <= group.settleTime,
    );
  }
}
