/**
 * Runs a schedule while Pulumi deploys. A member or task that has to wait has an input that is not resolved yet, so
 * Pulumi does not see it. If the program ends with an error, Pulumi does not touch those that still wait.
 */
import { engineRetries } from "../../docker/api.ts";
import { retry } from "../../system/poll.ts";
import type { ObservedMembers } from "./health.ts";
import type { Outcome, ScheduledMember } from "./member.ts";
import type { Hold, Schedule, ScheduledTask } from "./schedule.ts";
import type { UserTasks } from "./userTasks.ts";

/** What the schedule acts on. */
export interface Deployment {
  /** Resolves when images, network and volumes are there. */
  readonly prepared: Promise<unknown>;
  readonly userTasks: UserTasks;
  observe(members: readonly ScheduledMember[]): Promise<ObservedMembers>;
  /** Hands a member to Pulumi, and resolves when Pulumi is done with it. */
  change(member: ScheduledMember): Promise<Outcome>;
  /** Resolves to whether the task has succeeded. */
  run(task: ScheduledTask): Promise<boolean>;
  /** Called with the members whose permits have returned. */
  announce(members: readonly ScheduledMember[]): void;
  /** Called after each decision of the schedule, before it is carried out. */
  track(): void;
  /** Whether the user has asked to finish what is under way, and to begin nothing more. */
  isInterrupted(): boolean;
}

/** Seconds for which one observation serves while Pulumi changes nothing. Serf takes about as long to notice a failure. */
const maxObservationAge = 5;

const seconds = (): number => Date.now() / 1000;

const newFirst = (a: ScheduledMember, b: ScheduledMember): number =>
  Number(b.planned.isNew) - Number(a.planned.isNew);

/** @returns the last observation. The failures are in the schedule. */
export async function drive(schedule: Schedule, deployment: Deployment): Promise<ObservedMembers> {
  const { userTasks } = deployment;
  const results = new Results();
  const changes: Promise<unknown>[] = [];
  let observed: ObservedMembers = new Map();
  let observeAt = Infinity;
  const outdate = () => {
    if (observeAt !== Infinity) observeAt = 0;
  };
  const currentHold = (): Hold | undefined => {
    if (observeAt === Infinity) return "preparing";
    return userTasks.holdsMembers ? "userTasks" : undefined;
  };
  const observe = async () => {
    const holders = schedule.members.filter(({ hasPermit }) => hasPermit);
    // While the cluster cannot be observed its state is unknown, so no member goes.
    observed = await retry(() => deployment.observe(schedule.members), engineRetries);
    schedule.observe(observed, seconds());
    const cameUp = holders.filter(({ hasPermit, hasComeUp }) => !hasPermit && hasComeUp);
    if (cameUp.length > 0) deployment.announce(cameUp);
    observeAt = seconds() + maxObservationAge;
  };
  const begin = ({ members, tasks }: ReturnType<Schedule["next"]>) => {
    deployment.track();
    userTasks.setBlocked(schedule.underWay.some(({ isInPulumisHands }) => isInPulumisHands));
    // Pulumi compares the members one after the other, and can meanwhile create the new ones.
    for (const member of members.toSorted(newFirst)) {
      const change = deployment.change(member);
      if (schedule.underWay.includes(member)) changes.push(change);
      results.add(change, (outcome) => {
        schedule.finish(member, outcome, seconds());
        if (member.isChanged) outdate();
      });
    }
    for (const task of tasks)
      results.add(deployment.run(task), (hasSucceeded) =>
        schedule.finishTask(task, hasSucceeded, seconds()),
      );
  };
  results.add(deployment.prepared, () => (observeAt = 0));
  try {
    for (;;) {
      // Permits need an observation that began after the user's tasks had ended.
      const holdBefore = currentHold();
      if (seconds() >= observeAt && schedule.members.some(needsObservation)) await observe();
      // No member can change any more, so none may run its stop command. The program ends as it does when it waits for Pulumi.
      if (userTasks.hasEnded) await Promise.withResolvers().promise;
      const hold = holdBefore ?? currentHold();
      const isInterrupted = deployment.isInterrupted();
      begin(isInterrupted ? { members: [], tasks: [] } : schedule.next(seconds(), hold));
      const isOver = isInterrupted
        ? !schedule.isBusy && schedule.underWay.length === 0
        : schedule.isOver(seconds());
      if (isOver) return observed;
      const hasNews = await results.applyNext(pollIntervalOf(schedule, hold));
      if (!hasNews || hold === "userTasks") outdate();
    }
  } finally {
    // An error would make Pulumi stop, perhaps between deleting and creating a member.
    await Promise.allSettled(changes);
    userTasks.unblock();
  }
}

function needsObservation({
  isWatched,
  phase,
  planned,
  hasPermit,
  group,
}: ScheduledMember): boolean {
  if (phase === "waiting") return isWatched && !planned.isNew;
  return phase === "done" && (hasPermit || group.hasWorkload);
}

/** In milliseconds; undefined if only Pulumi can bring news. Checking a workload starts a process in its container. */
function pollIntervalOf({ members, isBusy }: Schedule, hold?: Hold): number | undefined {
  const isStarting = members.some(({ phase, isComplete }) => phase === "done" && !isComplete);
  if (isBusy && !isStarting && hold !== "userTasks") return undefined;
  return members.some(({ group }) => group.hasWorkload) ? 700 : 200;
}

/** Keeps Pulumi's results until an observation has ended, so that the schedule never takes an older state for a newer one. */
class Results {
  readonly #arrived: (() => unknown)[] = [];
  #outstanding = 0;
  #wake: (() => void) | undefined;

  add<T>(promise: Promise<T>, apply: (value: T) => unknown): void {
    this.#outstanding++;
    void Promise.allSettled([promise]).then(([result]) => {
      this.#outstanding--;
      this.#arrived.push(() => {
        if (result.status === "rejected") throw result.reason;
        apply(result.value);
      });
      this.#wake?.();
    });
  }

  /** @returns whether a result has arrived within the timeout. */
  async applyNext(timeout: number | undefined): Promise<boolean> {
    if (this.#arrived.length === 0) {
      const { promise, resolve }: PromiseWithResolvers<void> = Promise.withResolvers();
      const timer = timeout === undefined ? undefined : setTimeout(resolve, timeout);
      // After a resource has failed, Pulumi answers no more, and the timer must not keep the program running.
      if (this.#outstanding > 0) timer?.unref();
      this.#wake = resolve;
      await promise;
      clearTimeout(timer);
    }
    const arrived = this.#arrived.splice(0);
    for (const apply of arrived) apply();
    return arrived.length > 0;
  }
}
