/** Replaces members a few at a time while the cluster keeps running. */
import * as pulumi from "@pulumi/pulumi";
import type { WorkloadGroup } from "../../lib/cluster/membership/groupRollout.ts";
import {
  among,
  describeDown,
  describeStop,
  downMembers,
  evaluateStep,
  nextBatch,
  notReplaced,
  type Rolling,
  type RolloutView,
  type StepState,
} from "../../lib/cluster/membership/rollout.ts";
import { watch } from "../../lib/cluster/membership/watch.ts";
import type { Generations } from "../../lib/cluster/observe/generations.ts";
import {
  changedMembers,
  type ChangedMembers,
  rolloutSettings,
  workloadGroups,
} from "../../lib/cluster/changes/rolling.ts";
import { memberLog } from "../../lib/cluster/containers/lifecycle.ts";
import type { DesiredStack } from "../../lib/cluster/preflight/singleEngine.ts";
import { type Engine, engineNamed, listOnEach } from "../../lib/docker/engine.ts";
import { stateOf } from "../../lib/docker/requests.ts";
import { keepsExiting } from "../../lib/docker/restarts.ts";
import { unlistedEngines } from "../../lib/docker/storedEngines.ts";
import { messageOfRunError } from "./inputError.ts";
import { type RolloutSlot, RolloutSlots } from "./rolloutSlots.ts";
import { WorkloadChange } from "./workloadChange.ts";

/** Returns why a member is not ready; undefined if it is. */
type MemberCheck = () => Promise<string | undefined>;

/**
 * Decides when each member is replaced, while the deployment is running. The members without a workload come first,
 * since apps wait for them, and a workload may wait for an app.
 */
export class RollingChange {
  readonly #rolling: Rolling;
  readonly #members: ChangedMembers;
  readonly #readinessChecks: ReadonlyMap<string, MemberCheck>;
  readonly #slots: RolloutSlots;
  readonly #workloads: WorkloadChange;

  /** @param readinessChecks by member. */
  constructor(
    rolling: Rolling,
    members: ChangedMembers,
    groups: readonly WorkloadGroup[] = [],
    readinessChecks: ReadonlyMap<string, MemberCheck> = new Map(),
  ) {
    this.#readinessChecks = readinessChecks;
    this.#rolling = rolling;
    this.#members = members;
    this.#slots = new RolloutSlots(
      [...members.replaced, ...groups.map(({ replaced }) => replaced)].flat(),
    );
    this.#workloads = new WorkloadChange(rolling, this.#slots, groups);
  }

  slotOf(name: string): RolloutSlot {
    return this.#slots.slotOf(name);
  }

  /**
   * @param later the groups that wait for their turn in the start order, and for which {@link runGroup} is called then.
   * @throws pulumi.RunError when a replaced member does not come up, or another one goes down in the meantime.
   */
  async run(later: readonly string[] = []): Promise<void> {
    const groups = this.#workloads.groups.filter((group) => !later.includes(group));
    await Promise.all(groups.map((group) => this.#workloads.begin(group)));
    await this.#replaceAgents();
    const results = await Promise.allSettled(groups.map((group) => this.runGroup(group)));
    const errors = results.flatMap((result) =>
      result.status === "rejected" ? (result.reason as unknown) : [],
    );
    if (errors.length === 0) return;
    // After an error Pulumi begins nothing more, so the joiners that did not have to wait get done first.
    await this.#slots.changedAmong(this.#members.atOnce ?? []);
    throw new pulumi.RunError(errors.map(messageOfRunError).join("\n"));
  }

  /** Replaces the members of a group with a workload, after {@link run}. Throws like that. */
  runGroup(group: string): Promise<void> {
    return this.#workloads.replace(group);
  }

  /**
   * The last step of every `up`, also of one in which Pulumi has found nothing to do.
   *
   * @throws pulumi.RunError if a workload is not ready, or a new one has restarted.
   */
  verify(): Promise<void> {
    return this.#workloads.verify();
  }

  async #replaceAgents(): Promise<void> {
    const { fresh, replaced } = this.#members;
    if (this.#slots.progress.wanted === 0) return;
    if (fresh.length > 0) {
      // Members that are already down do not count against the new members.
      const down = (await this.#watch([], downMembers)) ?? [];
      await this.#verifyStep(await this.#slots.changedAmong(fresh), down);
    }
    for (const stage of replaced) {
      const waiting = new Set(stage);
      while (waiting.size > 0) {
        await this.#workloads.awaitOthers();
        const { batch, down } = await this.#awaitNextBatch([...waiting]);
        this.#slots.release(batch);
        const names = await this.#slots.changedAmong(batch);
        await this.#verifyStep(names, down);
        for (const name of batch) waiting.delete(name);
        this.#slots.announce(names);
      }
    }
  }

  /** Members that are to be deleted do not count, and workloads have a wait of their own. */
  #watch<T>(
    newMembers: readonly string[],
    decide: (observed: RolloutView) => T | undefined | Promise<T | undefined>,
  ): Promise<T | undefined> {
    const { agents } = this.#rolling;
    return watch(this.#rolling, newMembers, (observed) => decide(among(observed, agents)));
  }

  async #awaitNextBatch(waiting: readonly string[]) {
    let down: readonly string[] = [];
    const batch = await this.#watch([], (observed) => {
      down = downMembers(observed);
      const next = nextBatch(waiting, observed, this.#rolling);
      return next.length === 0 ? undefined : next;
    });
    if (batch !== undefined) return { batch, down };
    throw new pulumi.RunError(notReplaced(waiting) + describeDown(down, this.#rolling));
  }

  async #verifyStep(names: readonly string[], down: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const { engines } = this.#rolling;
    let last: StepState = { failures: new Map(), lost: [] };
    const decided = await this.#watch(names, async (observed) => {
      last = evaluateStep(names, observed, down);
      // The checks need a formed cluster.
      if (last.failures.size === 0)
        last = { ...last, failures: await this.#readinessFailures(names) };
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
    throw new pulumi.RunError(describeStop({ failures, lost, ...this.#slots.progress }));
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

/** The rolling change of a stack; undefined if it replaces all members at once, and has no workloads. */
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
  const groups = workloadGroups(settings, agents.joiners, generations);
  const joiners = agents.joiners.filter(({ group }) => !groups.some(({ name }) => name === group));
  const plain = { ...agents, joiners };
  const rolling = rolloutSettings(settings, dir, owner.labels, plain, [...engines, ...removed]);
  if (settings.maxUnavailable === undefined && rolling.serial.length + groups.length === 0)
    return undefined;
  const checks = joiners.flatMap(({ name, whyNotReady, engine }) =>
    whyNotReady ? [[name, () => whyNotReady(engineNamed(engines, engine), name)] as const] : [],
  );
  const members = changedMembers(settings, dir, plain, generations);
  return new RollingChange(rolling, members, groups, new Map(checks));
}
