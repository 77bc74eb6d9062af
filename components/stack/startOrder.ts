/** Starts the groups with an app or a workload in the order of their `after`; decision 27 in docs/decisions.md says why. */
import * as pulumi from "@pulumi/pulumi";
import { setImmediate } from "node:timers/promises";
import type { PlannedMember } from "../../lib/cluster/plan/agents.ts";
import type { DesiredStack } from "../../lib/cluster/preflight/singleEngine.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { messageOfRunError } from "./inputError.ts";

export interface GroupContainer {
  readonly resource: pulumi.Resource;
  readonly engine: Pick<Engine, "name">;
}

interface Step {
  /** The groups that have started when the step has succeeded. Default: none. */
  readonly starts?: readonly string[];
  /** The groups that must have started before it begins. Default: none. */
  readonly after?: readonly string[];
  /** Whether it can fail as a resource, which makes Pulumi stop wherever it is. Default: false. */
  readonly mayAbort?: boolean;
}

/**
 * A resource waits for its turn through a promise, as for a rollout slot. A failure holds back only what comes after the
 * failed group, and is reported when all other steps are done, since Pulumi starts nothing after an error.
 */
export class StartOrder {
  /** The members with a workload, which follow the other members. Empty if nothing in the stack needs an order. */
  readonly workloads: readonly PlannedMember[];
  /** Resolves when those other members have formed the cluster. */
  readonly agentsFormed: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #finished: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #containers = promisesByGroup<readonly GroupContainer[]>();
  readonly #hasStarted = promisesByGroup<boolean>();
  readonly #steps: Promise<boolean>[] = [];
  /** The work in progress of the steps that may abort. */
  readonly #running = new Set<Promise<unknown>>();
  readonly #errors = new Set<unknown>();
  readonly #awaited = new Set<string>();
  readonly #heldBack: string[] = [];

  constructor({ agents, extension }: Pick<DesiredStack, "agents" | "extension">) {
    const workloads = agents.joiners.filter(({ container }) => container.workload);
    const hasAfter = workloads.some(({ container }) => container.workload!.after.length > 0);
    this.workloads = hasAfter || extension.hasPrograms ? workloads : [];
  }

  /** Resolves when every step has succeeded, and otherwise never. */
  get finished(): Promise<void> {
    return this.#finished.promise;
  }

  setContainers(group: string, containers: readonly GroupContainer[]): void {
    this.#containers(group).resolve(containers);
  }

  /**
   * What a container depends on, so that a destroy stops it before these groups. Only on its own engine, so that a lost
   * engine can be dropped from the state without the containers of the others.
   */
  async containersOf(
    groups: readonly string[],
    { name }: Pick<Engine, "name">,
  ): Promise<pulumi.Resource[]> {
    const containers = await Promise.all(groups.map((group) => this.#containers(group).promise));
    return containers
      .flat()
      .flatMap(({ resource, engine }) => (engine.name === name ? resource : []));
  }

  /** Resolves when these groups have started. Never rejects, which would end the program at once. */
  async turnAfter(groups: readonly string[]): Promise<void> {
    if (!(await this.#haveStarted(groups))) await new Promise(() => undefined);
  }

  /** @returns whether the step has succeeded. */
  run(
    { starts = [], after = [], mayAbort = false }: Step,
    work: () => Promise<unknown>,
  ): Promise<boolean> {
    const attempt = async () => {
      if (!(await this.#haveStarted(after))) {
        this.#heldBack.push(...starts);
        return false;
      }
      const working = work();
      if (mayAbort) this.#running.add(working);
      try {
        await working;
        return true;
      } catch (error) {
        this.#errors.add(error);
        return false;
      } finally {
        this.#running.delete(working);
      }
    };
    const step = attempt();
    for (const group of after) this.#awaited.add(group);
    for (const group of starts) this.#hasStarted(group).resolve(step);
    this.#steps.push(step);
    return step;
  }

  /** Resolves when no step that may abort is running. */
  async whenCalm(): Promise<void> {
    do {
      await Promise.allSettled(this.#running);
      // The steps that follow these have begun by then.
      await setImmediate();
    } while (this.#running.size > 0);
  }

  /** Whether a step waits for this group. */
  isAwaited(group: string): boolean {
    return this.#awaited.has(group);
  }

  /** @throws pulumi.RunError with the errors of all steps, when no step is running any more. */
  async finish(): Promise<void> {
    await Promise.all(this.#steps);
    if (this.#errors.size === 0) {
      this.#finished.resolve();
      return;
    }
    const lines = [...this.#errors].map(messageOfRunError);
    if (this.#heldBack.length > 0) {
      const groups = this.#heldBack.toSorted().join(", ");
      lines.push(
        `These groups wait for that through \`after\`, and were not started or replaced: ${groups}.`,
      );
    }
    throw new pulumi.RunError(lines.join("\n"));
  }

  async #haveStarted(groups: readonly string[]): Promise<boolean> {
    const results = await Promise.all(groups.map((group) => this.#hasStarted(group).promise));
    return results.every(Boolean);
  }
}

/** A group may be asked for before it is declared. */
function promisesByGroup<T>(): (group: string) => PromiseWithResolvers<T> {
  const promises = new Map<string, PromiseWithResolvers<T>>();
  return (group) => {
    if (!promises.has(group)) promises.set(group, Promise.withResolvers());
    return promises.get(group)!;
  };
}
