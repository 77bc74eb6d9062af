/** Holds the workloads that an `up` has started to one rule: they must not restart before it ends. */
import { howOften } from "../../docker/restarts.ts";
import type { WorkloadStates } from "../containers/workloadStates.ts";

export class NewWorkloads {
  /** How many restarts are accepted, by member; undefined while a member may still exit. */
  readonly #accepted = new Map<string, number | undefined>();

  /**
   * @param replacesReady whether the previous container was ready. If not, the peers may be missing too, and many
   *   programs exit for that. Such a member's restarts count only once it has been ready.
   */
  add(name: string, replacesReady: boolean): void {
    this.#accepted.set(name, replacesReady ? 0 : undefined);
  }

  get names(): string[] {
    return [...this.#accepted.keys()];
  }

  /** The members that may still exit. */
  get starting(): string[] {
    return this.names.filter((name) => this.#accepted.get(name) === undefined);
  }

  /** Notes which members are ready, and returns those that have restarted although they must not, with a reason. */
  judge(states: WorkloadStates): Map<string, string> {
    const failures = new Map<string, string>();
    for (const [name, accepted] of this.#accepted) {
      const state = states.get(name);
      if (state === undefined) continue;
      if (accepted === undefined) {
        if (state.reason === undefined) this.#accepted.set(name, state.restarts);
      } else if (state.restarts > accepted) failures.set(name, describeExits(state.restarts));
    }
    return failures;
  }
}

export function describeExits(restarts: number): string {
  return `its container exited ${howOften(restarts)}`;
}
