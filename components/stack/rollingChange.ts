/** Replaces members a few at a time while the cluster keeps running. */
import * as pulumi from "@pulumi/pulumi";
import {
  describeDown,
  describeStop,
  downMembers,
  evaluateStep,
  summarizeNames,
  nextBatch,
  type Rolling,
  type StepState,
} from "../../lib/cluster/membership/rollout.ts";
import { watch } from "../../lib/cluster/membership/watch.ts";
import type { Generations } from "../../lib/cluster/observe/generations.ts";
import {
  changedMembers,
  type ChangedMembers,
  rolloutSettings,
} from "../../lib/cluster/changes/rolling.ts";
import { memberLog } from "../../lib/cluster/containers/lifecycle.ts";
import { whyWorkloadIsNotReady } from "../../lib/cluster/containers/readiness.ts";
import type { DesiredStack } from "../../lib/cluster/preflight/singleEngine.ts";
import { type Engine, engineNamed, listOnEach } from "../../lib/docker/engine.ts";
import { stateOf } from "../../lib/docker/requests.ts";
import { keepsExiting } from "../../lib/docker/restarts.ts";
import { unlistedEngines } from "../../lib/docker/storedEngines.ts";

/** Returns why a member is not ready; undefined if it is. */
type MemberCheck = () => Promise<string | undefined>;

/** A member's slot in a rolling change. */
export interface RolloutSlot {
  /** Resolves when the member may be replaced; undefined if it does not have to wait. */
  readonly ready: Promise<void> | undefined;
  /**
   * Tells the rolling change when Pulumi is done with the member, and whether Pulumi has changed it. A refresh, a
   * destroy and `--target` run the program as well, but leave members as they are.
   */
  readonly report: (isChanged: Promise<boolean>) => void;
}

/**
 * Decides when each member is replaced, while the deployment is running. A member that has to wait has an input that is
 * not resolved yet, so Pulumi's engine does not see the resource. If a step fails, the program exits with that error,
 * and Pulumi does not touch the members that are still waiting.
 */
export class RollingChange {
  readonly #rolling: Rolling;
  readonly #members: ChangedMembers;
  readonly #readinessChecks: ReadonlyMap<string, MemberCheck>;
  /** Resolve when a member may be taken down. */
  readonly #permits: ReadonlyMap<string, PromiseWithResolvers<void>>;
  /** Resolve to the value passed to {@link RolloutSlot.report}. */
  readonly #reports: ReadonlyMap<string, PromiseWithResolvers<boolean>>;

  /** @param readinessChecks by member. */
  constructor(
    rolling: Rolling,
    members: ChangedMembers,
    readinessChecks: ReadonlyMap<string, MemberCheck> = new Map(),
  ) {
    this.#readinessChecks = readinessChecks;
    this.#rolling = rolling;
    this.#members = members;
    const replaced = members.replaced.flat();
    this.#permits = new Map(replaced.map((name) => [name, Promise.withResolvers()]));
    const all = [...members.fresh, ...replaced];
    this.#reports = new Map(all.map((name) => [name, Promise.withResolvers()]));
  }

  slotOf(name: string): RolloutSlot {
    return {
      ready: this.#permits.get(name)?.promise,
      report: (isChanged) => {
        // If the registration fails, Pulumi reports that error and ends the program.
        isChanged.then(this.#reports.get(name)?.resolve, () => undefined);
      },
    };
  }

  /** @throws pulumi.RunError when a replaced member does not come up, or another one goes down in the meantime. */
  async run(): Promise<void> {
    const { fresh, replaced } = this.#members;
    const wanted = this.#permits.size;
    if (wanted === 0) return;
    if (fresh.length > 0) {
      // Members that are already down do not count against the new members.
      const down = (await watch(this.#rolling, [], downMembers)) ?? [];
      await this.#verifyStep(await this.#changedAmong(fresh), down, { wanted, changed: 0 });
    }
    let changed = 0;
    for (const stage of replaced) {
      const waiting = new Set(stage);
      while (waiting.size > 0) {
        const { batch, down } = await this.#awaitNextBatch([...waiting]);
        for (const name of batch) this.#permits.get(name)!.resolve();
        const names = await this.#changedAmong(batch);
        await this.#verifyStep(names, down, { wanted, changed });
        for (const name of batch) waiting.delete(name);
        if (names.length === 0) continue;
        changed += names.length;
        void pulumi.log.info(
          `${summarizeNames(names)} came up; ${changed} of ${wanted} members have been replaced.`,
        );
      }
    }
  }

  async #changedAmong(names: readonly string[]): Promise<string[]> {
    const reports = await Promise.all(names.map((name) => this.#reports.get(name)!.promise));
    return names.filter((_, index) => reports[index]);
  }

  async #awaitNextBatch(waiting: readonly string[]) {
    let down: readonly string[] = [];
    const batch = await watch(this.#rolling, [], (observed) => {
      down = downMembers(observed);
      const next = nextBatch(waiting, observed, this.#rolling);
      return next.length === 0 ? undefined : next;
    });
    if (batch !== undefined) return { batch, down };
    throw new pulumi.RunError(
      `${summarizeNames(waiting)} ${waiting.length === 1 ? "was" : "were"} not replaced: ` +
        describeDown(down, this.#rolling),
    );
  }

  async #verifyStep(
    names: readonly string[],
    down: readonly string[],
    progress: { readonly wanted: number; readonly changed: number },
  ): Promise<void> {
    if (names.length === 0) return;
    const { serial, engines } = this.#rolling;
    let last: StepState = { failures: new Map(), lost: [] };
    const decided = await watch(this.#rolling, names, async (observed) => {
      last = evaluateStep(names, observed, down);
      // A workload that is not ready is the reason why its member has not joined. Other checks need a formed cluster.
      const checked =
        last.failures.size === 0 ? names : names.filter((name) => !serial.includes(name));
      last = {
        ...last,
        failures: new Map([...last.failures, ...(await this.#readinessFailures(checked))]),
      };
      if (last.failures.size === 0) return last.lost.length === 0 ? last : undefined;
      // A container is on one of the engines; the others do not know it.
      const crashLoops = await listOnEach(engines, (engine) =>
        Promise.all([...last.failures.keys()].map((name) => hasKeptExiting(engine, name))),
      );
      return crashLoops.some(Boolean) ? last : undefined;
    });
    const { failures: reasons, lost } = decided ?? last;
    if (reasons.size === 0 && lost.length === 0) return;
    const failures = await Promise.all(
      [...reasons].map(async ([name, reason]) => {
        const logs = await Promise.all(engines.map((engine) => memberLog(engine, name)));
        return { name, reason, log: logs.join("") };
      }),
    );
    throw new pulumi.RunError(describeStop({ failures, lost, ...progress }));
  }

  async #readinessFailures(names: readonly string[]): Promise<StepState["failures"]> {
    const failures = new Map<string, string>();
    for (const name of names) {
      const reason = await this.#readinessChecks.get(name)?.();
      if (reason !== undefined) failures.set(name, reason);
    }
    return failures;
  }
}

async function hasKeptExiting(engine: Engine, name: string): Promise<boolean> {
  const state = await stateOf(engine, name).catch(() => undefined);
  return keepsExiting(state?.restarts ?? 0);
}

/** The rolling change of a stack; undefined if it replaces all members at once. */
export function planRollingChange(
  {
    settings,
    engines,
    names,
    owner,
    agents,
  }: Pick<DesiredStack, "settings" | "engines" | "names" | "owner" | "agents">,
  generations: Generations,
): RollingChange | undefined {
  const dir = names.hostAgentDir;
  const removed = unlistedEngines(generations.recorded.engineHosts, engines);
  const rolling = rolloutSettings(settings, dir, owner.labels, agents, [...engines, ...removed]);
  if (rolling === undefined) return undefined;
  const checks = agents.joiners.flatMap(({ name, whyNotReady, container, ...member }) => {
    const engine = engineNamed(engines, member.engine);
    const check = container.workload
      ? () => whyWorkloadIsNotReady({ name, engine })
      : whyNotReady && (() => whyNotReady(engine, name));
    return check ? [[name, check] as const] : [];
  });
  return new RollingChange(
    rolling,
    changedMembers(settings, dir, agents, generations),
    new Map(checks),
  );
}
