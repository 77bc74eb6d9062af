/**
 * The resources that a user has added to `index.ts`. Like the schedule's own tasks they never run while Pulumi replaces a
 * member. Unlike those they are not in the graph: they arrive when their inputs have resolved, which may be at any time.
 */

/** Seconds after which a task no longer holds back the members, since it may be waiting for them. Enough for a pull. */
export const patience = 120;

export class UserTasks {
  readonly #waiting = new Set<() => void>();
  readonly #running = new Set<{ readonly name: string; readonly startedAt: number }>();
  #isBlocked = false;

  /** The names of the running tasks. */
  get running(): string[] {
    return [...this.#running].map(({ name }) => name);
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Whether the members have to wait. */
  get holdsMembers(): boolean {
    const since = Date.now() - patience * 1000;
    return this.isWaiting || [...this.#running].some(({ startedAt }) => startedAt > since);
  }

  /** @param work reports its own failure, and must not reject. */
  async run(name: string, work: () => Promise<void>): Promise<void> {
    const task = { name, startedAt: 0 };
    await new Promise<void>((start) => {
      this.#waiting.add(() => {
        this.#running.add(Object.assign(task, { startedAt: Date.now() }));
        start();
      });
      if (!this.#isBlocked) this.startWaiting();
    });
    await work();
    this.#running.delete(task);
  }

  /** @param isBlocked whether Pulumi is replacing a member. */
  setBlocked(isBlocked: boolean): void {
    this.#isBlocked = isBlocked;
    if (!isBlocked) this.startWaiting();
  }

  /** Also for when the members that block the tasks turn out to depend on them. */
  startWaiting(): void {
    for (const start of this.#waiting) start();
    this.#waiting.clear();
  }
}
