/**
 * The resources of a program that are not a cluster's own: the user's, and those of other clusters. Like the schedule's own
 * tasks they never run while Pulumi replaces a member. Unlike those they are not in the graph: they arrive when their inputs
 * have resolved, which may be at any time.
 */

/** Seconds after which a user's task no longer holds back the members, since it may be waiting for them. Enough for a pull. */
export const patience = 120;

interface Task {
  readonly name: string;
  /** Undefined for a resource of the user's. */
  readonly cluster: UserTasks | undefined;
  readonly start: () => void;
  /** Undefined while it waits. */
  startedAt?: number;
  /** Whether it was started although a member was being replaced. */
  isForced?: boolean;
}

/** What the clusters of one program share. */
interface Program {
  readonly tasks: Set<Task>;
  /** The clusters in which Pulumi is replacing a member, and since when. */
  readonly replacing: Map<UserTasks, number>;
  hasEnded: boolean;
}

const isWaiting = ({ startedAt }: Task): boolean => startedAt === undefined;

const isRecent = (time: number): boolean => time > Date.now() - patience * 1000;

/** A cluster's resources have timeouts, so they are waited for however long they take. */
const isUnderWay = ({ startedAt, cluster }: Task): boolean =>
  startedAt !== undefined && (cluster !== undefined || isRecent(startedAt));

/** The program's tasks, as one cluster sees them. */
export class UserTasks {
  readonly #program: Program;
  /** The name of the cluster's task in which Pulumi deletes all its members. */
  #replacesAll: string | undefined;
  #areAllDeleted = false;

  /** @param other any of the same program. */
  constructor(other?: UserTasks) {
    this.#program = other
      ? other.#program
      : { tasks: new Set(), replacing: new Map(), hasEnded: false };
  }

  /** The names of the user's running tasks. */
  get running(): string[] {
    const ofUser = this.#tasks.filter((task) => task.cluster === undefined && !isWaiting(task));
    return ofUser.map(({ name }) => name);
  }

  /** Whether Pulumi takes no more resources, since one has failed. */
  get hasEnded(): boolean {
    return this.#program.hasEnded;
  }

  /** Whether a task waits although Pulumi works for no cluster. */
  get isStalled(): boolean {
    const isClusterBusy = this.#tasks.some((task) => task.cluster && !isWaiting(task));
    return !this.hasEnded && !isClusterBusy && this.#tasks.some(isWaiting);
  }

  /** Whether the members have to wait. */
  get holdsMembers(): boolean {
    const others = this.#tasks.filter(({ cluster }) => cluster !== this);
    return (
      others.some((task) => isWaiting(task) || isUnderWay(task)) ||
      [...this.#program.replacing].some(([cluster, since]) => cluster !== this && isRecent(since))
    );
  }

  /**
   * @param work reports its own failure, and must not reject.
   * @param cluster the one whose resource it is. Default: it is the user's.
   */
  async run(name: string, work: () => Promise<void>, cluster?: UserTasks): Promise<void> {
    const { promise: started, resolve: start }: PromiseWithResolvers<void> =
      Promise.withResolvers();
    const task = { name, cluster, start };
    this.#program.tasks.add(task);
    this.#startUnblocked();
    await started;
    await work();
    this.#program.tasks.delete(task);
    this.#startUnblocked();
  }

  /** @param isBlocked whether Pulumi is replacing a member. */
  setBlocked(isBlocked: boolean): void {
    if (isBlocked || this.#areAllDeleted) this.#block();
    else this.#program.replacing.delete(this);
    this.#startUnblocked();
  }

  /** The cluster's task of this name waits for the others' tasks, and then blocks them until {@link unblock}. */
  replaceAllMembersWith(name: string): void {
    this.#replacesAll = name;
  }

  /** For when Pulumi is done with all members. */
  unblock(): void {
    this.#areAllDeleted = false;
    this.setBlocked(false);
  }

  /** The waiting tasks then never start. */
  end(): void {
    this.#program.hasEnded = true;
  }

  /** For when the members that block the tasks may depend on them. Starts the user's tasks, or those of one cluster. */
  force(): void {
    this.#startUnblocked();
    const waiting = this.#tasks.filter((task) => isWaiting(task) && !this.#followsRival(task));
    for (const task of waiting.filter(({ cluster }) => cluster === waiting[0]!.cluster)) {
      task.isForced = true;
      this.#begin(task);
    }
  }

  get #tasks(): Task[] {
    return [...this.#program.tasks];
  }

  #block(): void {
    const { replacing } = this.#program;
    replacing.set(this, replacing.get(this) ?? Date.now());
  }

  #startUnblocked(): void {
    if (this.hasEnded) return;
    for (const task of this.#tasks.filter(isWaiting)) {
      const replacing = [...this.#program.replacing.keys()];
      const isBlocked = replacing.some((cluster) => cluster !== task.cluster);
      if (!isBlocked && !this.#followsRival(task)) this.#begin(task);
    }
  }

  /** Members must not be deleted while a task of somebody else can still fail. */
  #followsRival({ name, cluster }: Task): boolean {
    if (cluster === undefined) return false;
    const rivals = this.#tasks.filter((other) => other.cluster !== cluster && isUnderWay(other));
    if (name === cluster.#replacesAll) return rivals.length > 0;
    // A task is forced if the members do not reach Pulumi, but they may just have been slow.
    return this.#program.replacing.has(cluster) && rivals.some(({ isForced }) => isForced);
  }

  #begin(task: Task): void {
    const { name, cluster } = task;
    if (cluster !== undefined && name === cluster.#replacesAll) {
      cluster.#areAllDeleted = true;
      cluster.#block();
    }
    task.startedAt = Date.now();
    task.start();
  }
}
