/**
 * Holds members back during a deployment. A member that has to wait has an input that is not resolved yet, so Pulumi's
 * engine does not see the resource. If the program exits with an error, Pulumi does not touch those that still wait.
 */
import * as pulumi from "@pulumi/pulumi";
import { type Progress, summarizeNames } from "../../lib/cluster/membership/rollout.ts";

/** A member's slot in a rolling change. */
export interface RolloutSlot {
  /** Resolves when the member may be replaced; undefined if it does not have to wait. */
  readonly ready: Promise<void> | undefined;
  /**
   * Tells the rolling change when Pulumi is done with the member, and whether Pulumi has changed it. With `--target` it
   * may leave the member as it is.
   */
  readonly report: (isChanged: Promise<boolean>) => void;
}

export class RolloutSlots {
  /** Resolve when a member may be taken down. */
  readonly #permits: ReadonlyMap<string, PromiseWithResolvers<void>>;
  /** Resolve to the value passed to {@link RolloutSlot.report}. */
  readonly #reports = new Map<string, PromiseWithResolvers<boolean>>();
  readonly #cameUp = new Set<string>();

  /** @param held the members that have to wait. */
  constructor(held: readonly string[]) {
    this.#permits = new Map(held.map((name) => [name, Promise.withResolvers()]));
  }

  get progress(): Progress {
    return { wanted: this.#permits.size, changed: this.#cameUp.size };
  }

  slotOf(name: string): RolloutSlot {
    return {
      ready: this.#permits.get(name)?.promise,
      report: (isChanged) => {
        // If the registration fails, Pulumi reports that error and ends the program.
        isChanged.then(this.#reportOf(name).resolve, () => undefined);
      },
    };
  }

  release(names: readonly string[]): void {
    for (const name of names) this.#permits.get(name)!.resolve();
  }

  /** Waits until Pulumi is done with members, and returns those that it has changed. */
  async changedAmong(names: readonly string[]): Promise<string[]> {
    const reports = await Promise.all(names.map((name) => this.#reportOf(name).promise));
    return names.filter((_, index) => reports[index]);
  }

  /** Tells the user about the replaced members among these, once each. */
  announce(names: readonly string[]): void {
    const news = names.filter((name) => this.#permits.has(name) && !this.#cameUp.has(name));
    if (news.length === 0) return;
    for (const name of news) this.#cameUp.add(name);
    const { wanted, changed } = this.progress;
    void pulumi.log.info(
      `${summarizeNames(news)} came up; ${changed} of ${wanted} members have been replaced.`,
    );
  }

  #reportOf(name: string): PromiseWithResolvers<boolean> {
    const report = this.#reports.get(name) ?? Promise.withResolvers();
    this.#reports.set(name, report);
    return report;
  }
}
