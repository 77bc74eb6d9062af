/** Replaces the members with a workload, group by group, in the order that `GroupRollout` decides. */
import * as pulumi from "@pulumi/pulumi";
import { describeExits, NewWorkloads } from "../../lib/cluster/changes/newWorkloads.ts";
import { agentContainers } from "../../lib/cluster/containers/lifecycle.ts";
import {
  adviceOnLateWorkload,
  awaitWorkloads,
  describeWorkloads,
  hasWorkload,
} from "../../lib/cluster/containers/readiness.ts";
import {
  readWorkloads,
  type WorkloadState,
  type WorkloadStates,
} from "../../lib/cluster/containers/workloadStates.ts";
import {
  GroupRollout,
  type GroupView,
  viewOfGroup,
  type WorkloadGroup,
} from "../../lib/cluster/membership/groupRollout.ts";
import {
  describeDown,
  describeStop,
  notReplaced,
  type Rolling,
} from "../../lib/cluster/membership/rollout.ts";
import { watch } from "../../lib/cluster/membership/watch.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { keepsExiting } from "../../lib/docker/restarts.ts";
import { poll } from "../../lib/host/poll.ts";
import type { RolloutSlots } from "./rolloutSlots.ts";

/** Milliseconds between two checks, each of which starts a process in every member of a group. */
const interval = 1000;

export class WorkloadChange {
  readonly #rolling: Rolling;
  readonly #slots: RolloutSlots;
  readonly #rollouts: ReadonlyMap<string, GroupRollout>;
  readonly #new = new NewWorkloads();
  /** By group: resolves when {@link begin} has released its members. */
  readonly #begun = new Map<string, Promise<unknown>>();
  /** For the members that are not held back: resolves when Pulumi is done with one. */
  readonly #done = new Map<string, Promise<void>>();
  /** The groups that other members no longer wait for. */
  readonly #awaited = new Set<string>();
  /** Resolves to whether the change goes on, when the last group in the queue for `maxUnavailable` is done. */
  #queue = Promise.resolve(true);
  /** Until when {@link #follow} runs, in milliseconds; 0 while it does not. */
  #followUntil = 0;

  constructor(rolling: Rolling, slots: RolloutSlots, groups: readonly WorkloadGroup[]) {
    this.#rolling = rolling;
    this.#slots = slots;
    this.#rollouts = new Map(groups.map((group) => [group.name, new GroupRollout(group)]));
  }

  get groups(): string[] {
    return [...this.#rollouts.keys()];
  }

  /** Releases the members that have nothing to wait for: all if the group has no limit, or else those that are down. */
  begin(group: string): Promise<unknown> {
    const begun = this.#begun.get(group) ?? this.#begin(this.#rollouts.get(group)!);
    this.#begun.set(group, begun);
    return begun;
  }

  /**
   * Gives the workloads that are down time to come up, since they count towards `maxUnavailable`. Each group gets that
   * time once, so a broken one delays the other members, but does not block them.
   */
  async awaitOthers(except?: string): Promise<void> {
    if (this.#rolling.maxUnavailable === Infinity) return;
    for (const [name, begun] of this.#begun) {
      if (name === except || this.#awaited.has(name)) continue;
      this.#awaited.add(name);
      const { group } = this.#rollouts.get(name)!;
      await begun;
      await this.#whenDone(group);
      const isSettled = ({ reason, restarts }: WorkloadState) =>
        reason === undefined || keepsExiting(restarts);
      await poll(() => readWorkloads(this.#rolling, group.members), {
        until: (states) => [...states.values()].every(isSettled),
        timeout: group.timeout * 1000,
        interval,
      });
    }
  }

  /**
   * Replaces a group's members. With `maxUnavailable` one group changes at a time, and none follows a group that has
   * taken a member down and failed. A group that was down before is no reason to stop.
   *
   * @throws pulumi.RunError if the group's change has stopped.
   */
  async replace(group: string): Promise<void> {
    const rollout = this.#rollouts.get(group)!;
    await this.begin(group);
    await this.#whenDone(rollout.group);
    if (rollout.waiting.length === 0) return;
    // The seed waits for all images. A decision from before their builds could be minutes old when it takes effect.
    await this.#slots.changedAmong([this.#rolling.seed.name]);
    const isQueued = this.#rolling.maxUnavailable !== Infinity;
    const replaced = this.#queue.then(async (goesOn) => {
      if (!goesOn)
        throw new pulumi.RunError(`${notReplaced(rollout.waiting)}another group has failed.`);
      await this.awaitOthers(group);
      await this.#replaceMembers(rollout).finally(() => this.#awaited.add(group));
    });
    const goesOn = replaced.then(
      () => true,
      () => !rollout.hasTakenDown,
    );
    if (isQueued) this.#queue = this.#queue.then(async (went) => went && (await goesOn));
    await replaced;
  }

  /** Fails unless all workloads are ready, none is in a crash loop, and the new ones have kept running. */
  async verify(): Promise<void> {
    const groups = [...this.#rollouts.values()].map(({ group }) => group);
    if (groups.length === 0) return;
    const { engines, labels } = this.#rolling;
    await Promise.all(this.#done.values());
    const agents = await listOnEach(engines, (engine) => agentContainers(engine, labels));
    await awaitWorkloads(
      agents.filter((agent) => hasWorkload(agent) && this.#done.has(agent.name)),
      Object.fromEntries(groups.map(({ name, timeout }) => [name, timeout])),
    ).catch((error: unknown) => {
      throw new pulumi.RunError((error as Error).message);
    });
    const states = await readWorkloads(this.#rolling, [...this.#done.keys()]);
    const restarted = this.#new.judge(states);
    if (restarted.size > 0)
      throw new pulumi.RunError(
        `A workload that this \`up\` has started did not keep running.${await describe(restarted, states)}`,
      );
    await awaitRecovery(this.#rolling, states);
  }

  async #begin(rollout: GroupRollout): Promise<void> {
    const { group } = rollout;
    for (const name of group.members) if (!group.replaced.includes(name)) this.#track(group, name);
    if (group.replaced.length === 0) return;
    await this.#watch(group, (view) => {
      const names = group.limit === Infinity ? group.replaced : rollout.repairs(view, Date.now());
      if (names !== undefined) this.#release(rollout, names, view);
      return names;
    });
  }

  async #replaceMembers(rollout: GroupRollout): Promise<void> {
    const { group } = rollout;
    for (;;) {
      await this.#whenDone(group);
      const { next, view, exited } = await this.#awaitNext(rollout);
      if (next !== undefined) {
        const changed = this.#new.names.filter((name) => group.members.includes(name));
        this.#slots.announce(changed.filter((name) => !view.down.has(name)));
        if (next.length === 0) return;
      }
      const names = next ?? rollout.lastResort(view);
      if (names.length === 0)
        throw new pulumi.RunError(await this.#describeFailure(rollout, view, exited));
      this.#release(rollout, names, view);
    }
  }

  /** Waits until members may be replaced, the group is complete, or one of its members has exited too often. */
  async #awaitNext(rollout: GroupRollout) {
    let first: GroupView | undefined;
    let last!: { next: string[] | undefined; view: GroupView; exited: Map<string, string> };
    await this.#watch(rollout.group, (view) => {
      first ??= view;
      const exited = this.#new.judge(view.states);
      const next =
        exited.size > 0 ? undefined : rollout.next(view, this.#rolling.maxUnavailable, Date.now());
      // A member may also exit because its peers are broken, and those are still to be replaced.
      const isRepairing = rollout.waiting.some((name) => view.broken.includes(name));
      for (const [name, { reason, restarts }] of isRepairing ? [] : view.states) {
        if (reason !== undefined && keepsExiting(restarts, first.states.get(name)?.restarts))
          exited.set(name, describeExits(restarts));
      }
      last = { next, view, exited };
      return next ?? (exited.size > 0 || undefined);
    });
    return last;
  }

  async #describeFailure(
    { group, waiting, hasTakenDown }: GroupRollout,
    { down, agentsDown, states }: GroupView,
    exited: ReadonlyMap<string, string>,
  ): Promise<string> {
    const failures = new Map([...exited, ...[...down].filter(([name]) => !exited.has(name))]);
    if (failures.size === 0) return notReplaced(waiting) + describeDown(agentsDown, this.#rolling);
    const outcome =
      hasTakenDown || waiting.length === 0
        ? describeStop({ failures: [], lost: [], ...this.#slots.progress })
        : `${notReplaced(waiting)}the members below must be up first. Fix or restore the configuration, or restart them.`;
    const details = await describe(failures, states);
    if (exited.size > 0) return outcome + details;
    const [name] = [...failures][0]!;
    const member = { name, engine: states.get(name)?.engine };
    const advice = await adviceOnLateWorkload(group.name, member, states.get(name)?.kind);
    return `${outcome}\nThe group ${group.name} is not ready after ${group.timeout} s. ${advice}${details}`;
  }

  #watch<T>(group: WorkloadGroup, decide: (view: GroupView) => T | undefined) {
    const { members, timeout } = group;
    // Without `maxUnavailable`, Pulumi replaces the other members meanwhile.
    const { maxUnavailable, seed } = this.#rolling;
    const agents = maxUnavailable === Infinity ? [seed.name] : this.#rolling.agents;
    return watch({ ...this.#rolling, timeout, interval }, members, async (observed) =>
      decide(viewOfGroup(group, agents, observed, await readWorkloads(this.#rolling, members))),
    );
  }

  #release(rollout: GroupRollout, names: readonly string[], view: GroupView): void {
    for (const name of names) this.#track(rollout.group, name, !view.broken.includes(name));
    this.#slots.release(names);
    rollout.take(names, view);
  }

  #track(group: WorkloadGroup, name: string, replacesReady = false): void {
    const track = async () => {
      if ((await this.#slots.changedAmong([name])).length === 0) return;
      this.#new.add(name, replacesReady);
      void this.#follow(group);
    };
    this.#done.set(name, track());
  }

  /** Resolves when Pulumi is done with the members of a group that are not held back. */
  #whenDone({ members }: WorkloadGroup): Promise<unknown> {
    return Promise.all(members.flatMap((name) => this.#done.get(name) ?? []));
  }

  /** Finds out in the background when new members are first ready, since their restarts count from then on. */
  async #follow({ timeout }: WorkloadGroup): Promise<void> {
    const isRunning = this.#followUntil > 0;
    this.#followUntil = Math.max(this.#followUntil, Date.now() + timeout * 1000);
    if (isRunning) return;
    while (this.#new.starting.length > 0 && Date.now() < this.#followUntil) {
      // The timer must not keep a program running that has failed.
      await new Promise((resolve) => setTimeout(resolve, interval).unref());
      // `verify` reports an engine that keeps failing.
      const states = await readWorkloads(this.#rolling, this.#new.starting).catch(() => undefined);
      if (states) this.#new.judge(states);
    }
    this.#followUntil = 0;
  }
}

/**
 * A workload in a crash loop may be ready between two exits. So one that has just been restarted has to run until it
 * counts as stable, which takes at most a minute.
 */
async function awaitRecovery(rolling: Rolling, before: WorkloadStates): Promise<void> {
  const names = [...before.keys()].filter((name) => before.get(name)!.isCrashLooping);
  if (names.length === 0) return;
  // One that was no longer ready at the outset has exited since it was awaited.
  const exitedIn = (states: WorkloadStates) =>
    [...states].filter(
      ([name, { restarts }]) =>
        restarts > before.get(name)!.restarts || before.get(name)!.reason !== undefined,
    );
  const states = await poll(() => readWorkloads(rolling, names), {
    until: (states) =>
      exitedIn(states).length > 0 || ![...states.values()].some((state) => state.isCrashLooping),
    interval,
  });
  const exited = new Map(
    exitedIn(states).map(([name, { restarts }]) => [name, describeExits(restarts)]),
  );
  if (exited.size > 0)
    throw new pulumi.RunError(`A workload keeps exiting.${await describe(exited, states)}`);
}

function describe(reasons: ReadonlyMap<string, string>, states: WorkloadStates): Promise<string> {
  return describeWorkloads(
    new Map(
      [...reasons].map(([name, reason]) => [{ name, engine: states.get(name)?.engine }, reason]),
    ),
  );
}
