/**
 * A stack with workloads in memory, on a fake clock. It stands in for Pulumi, Docker and Serf, and the real
 * `RollingChange` makes the decisions. A test file has to mock `watch.ts`, `workloadStates.ts` and `host/run.ts`.
 */
import { vi } from "vitest";
import { RollingChange } from "../../../../../components/stack/rollingChange.ts";
import { readWorkloads } from "../../../../../lib/cluster/containers/workloadStates.ts";
import type { RolloutView } from "../../../../../lib/cluster/membership/rollout.ts";
import { watch } from "../../../../../lib/cluster/membership/watch.ts";
import { poll } from "../../../../../lib/host/poll.ts";
import { pause } from "../../../../../lib/host/run.ts";
import { workloadLabel } from "../../../../../lib/naming/labels.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

export interface Version {
  /** Seconds until it passes its check. Default: 1. */
  readonly startsIn?: number;
  /** Seconds after which each run exits. Default: never. */
  readonly exitsAfter?: number;
  /** How many runs exit. Default: all. */
  readonly exits?: number;
  /** Whether the members with another version fail their check while it runs. */
  readonly poisons?: boolean;
  readonly isUncheckable?: boolean;
}

export interface Group {
  readonly count: number;
  readonly version: Version;
  /** Such a member joins first, has volumes, and passes its check only while a majority of its group has started. */
  readonly hasQuorum?: boolean;
}

export interface Config {
  readonly maxUnavailable: number;
  readonly groups: Readonly<Record<string, Group>>;
  /** A new one replaces the seed. Default: 0. */
  readonly seedVersion?: number;
}

export interface Container {
  readonly name: string;
  readonly group: string;
  readonly version: Version;
  readonly createdAt: number;
  isKilled: boolean;
  startedAt: number;
  restarts: number;
  passesSince: number | undefined;
}

export const minUptime = 5;
const timeout = 55;

const seconds = () => Date.now() / 1000;

export class Model {
  readonly containers = new Map<string, Container>();
  /** Called right before Pulumi deletes a running container in its rollout slot. */
  onTake: (name: string) => void = () => undefined;
  /** The members that the last `up` has taken down, with the second at which it did. */
  taken = new Map<string, number>();
  /** Until when no member passes its check, in seconds. */
  electionUntil = 0;
  readonly #engine = new FakeEngine();
  #groups: Config["groups"] = {};
  #seed = { version: 0, isRunning: true };

  constructor() {
    vi.mocked(pause).mockImplementation((time) => new Promise((done) => setTimeout(done, time)));
    vi.mocked(watch).mockImplementation((rolling, _, decide) =>
      poll(() => decide(this.#view()), {
        until: (decision) => decision !== undefined,
        timeout: rolling.timeout * 1000,
        interval: 1000,
      }),
    );
    vi.mocked(readWorkloads).mockImplementation((_, names) => {
      const found = [...this.containers.values()].filter(({ name }) => names.includes(name));
      return Promise.resolve(new Map(found.map((one) => [one.name, this.#stateOf(one)])));
    });
    setInterval(() => this.#tick(), 1000);
  }

  isReady(name: string): boolean {
    const container = this.containers.get(name);
    if (container?.passesSince === undefined || container.isKilled) return false;
    return seconds() - container.passesSince >= minUptime;
  }

  membersOf(group: string): string[] {
    const { count = 0 } = this.#groups[group] ?? {};
    return Array.from({ length: count }, (_, index) => `${group}-${index + 1}`);
  }

  /** @returns the error; undefined if the `up` has succeeded. */
  async up(config: Config): Promise<string | undefined> {
    let outcome: { readonly error?: string } | undefined;
    const run = { hasFailed: false };
    this.#deploy(config, run).then(
      () => (outcome = {}),
      (error: unknown) => {
        run.hasFailed = true;
        outcome = { error: (error as Error).message };
      },
    );
    for (let time = 0; outcome === undefined; time++) {
      if (time > 2000) throw new Error("the `up` does not end");
      await vi.advanceTimersByTimeAsync(1000);
    }
    // Pulumi finishes the steps that it has begun.
    await vi.advanceTimersByTimeAsync(2000);
    return outcome.error;
  }

  async #deploy(config: Config, run: { readonly hasFailed: boolean }): Promise<void> {
    const { maxUnavailable, groups, seedVersion = 0 } = config;
    this.#groups = groups;
    this.taken = new Map();
    const planned = Object.entries(groups).map(([name, { version, hasQuorum }]) => {
      const members = this.membersOf(name);
      const found = members.flatMap((member) => this.containers.get(member) ?? []);
      const old = found.filter((one) => this.#isRunning(one) && one.version !== version);
      const isReverted = found.some(
        (one) => one.version === version && old.every((other) => other.createdAt > one.createdAt),
      );
      const [replaced, limit] = [old.map((one) => one.name), hasQuorum ? 1 : maxUnavailable];
      return { name, members, replaced, isReverted, limit, timeout, minUptime };
    });
    const isSeedHeld = seedVersion !== this.#seed.version && maxUnavailable !== Infinity;
    const seed = { name: "seed", address: "" };
    const place = { labels, seed, engines: [this.#engine] as const, agents: ["seed"], serial: [] };
    const change = new RollingChange(
      { ...place, maxUnavailable, timeout: 20 },
      { fresh: [], replaced: [isSeedHeld ? ["seed"] : []] },
      planned,
    );
    const declare = (name: string, isChanged: boolean, replace: () => Promise<void>) => {
      const { ready, report } = change.slotOf(name);
      const done = (ready ?? Promise.resolve()).then(async () => {
        if (!isChanged || run.hasFailed) return false;
        if (ready) this.taken.set(name, seconds());
        if (ready) this.onTake(name);
        await replace();
        return true;
      });
      report(done);
      return done;
    };
    const steps = planned.flatMap(({ name: group, members }) =>
      members.map((name) => {
        const [found, { version }] = [this.containers.get(name), groups[group]!];
        const isKept = found?.version === version && this.#isRunning(found);
        return declare(name, !isKept, () => this.#replace(name, group, version));
      }),
    );
    const seedStep = declare("seed", seedVersion !== this.#seed.version, async () => {
      this.#seed = { version: seedVersion, isRunning: false };
      await pause(2000);
      this.#seed.isRunning = true;
    });
    await Promise.all([change.run(), seedStep, ...steps]);
    await change.verify();
    const declared = planned.flatMap(({ members }) => members);
    for (const name of this.containers.keys()) if (!declared.includes(name)) this.remove(name);
  }

  remove(name: string): void {
    this.containers.delete(name);
    this.#engine.containers = this.#engine.containers.filter((other) => other.name !== name);
  }

  async #replace(name: string, group: string, version: Version): Promise<void> {
    this.remove(name);
    await pause(2000);
    const [createdAt, startedAt] = [seconds(), seconds()];
    const start = { isKilled: false, restarts: 0, passesSince: undefined };
    const container = { name, group, version, createdAt, startedAt, ...start };
    this.containers.set(name, container);
    const fake = this.#engine.addContainer(name, {
      labels: { ...labels, "serf.role": "joiner", "serf.group": group, [workloadLabel]: "image" },
      log: `log of ${name}`,
      run: () => {
        fake.restarts = container.restarts;
        return this.#stateOf(container).reason ?? "";
      },
    });
  }

  #isRunning({ isKilled, startedAt }: Container): boolean {
    return !isKilled && startedAt <= seconds();
  }

  #hasStarted(container: Container): boolean {
    const { startedAt, version } = container;
    return this.#isRunning(container) && seconds() - startedAt >= (version.startsIn ?? 1);
  }

  #tick(): void {
    const all = [...this.containers.values()];
    for (const container of all) {
      const { version, group, startedAt, restarts, isKilled } = container;
      const { exitsAfter = Infinity, exits = Infinity } = version;
      if (!isKilled && seconds() - startedAt >= exitsAfter && restarts < exits)
        Object.assign(container, { restarts: restarts + 1, startedAt: seconds() + 1 });
      const { count = 0, hasQuorum = false } = this.#groups[group] ?? {};
      const peers = all.filter((other) => other.group === group && this.#hasStarted(other));
      const passes =
        peers.includes(container) &&
        (!hasQuorum || peers.length > count / 2) &&
        seconds() >= this.electionUntil &&
        !peers.some((other) => other.version.poisons && other.version !== version);
      container.passesSince = passes ? (container.passesSince ?? seconds()) : undefined;
    }
  }

  #stateOf(container: Container) {
    const { name, version, restarts, startedAt } = container;
    const isUnknown = this.#isRunning(container) && version.isUncheckable === true;
    return {
      engine: this.#engine,
      reason: this.isReady(name) && !isUnknown ? undefined : "its workload is not ready",
      isUnknown,
      restarts,
      isCrashLooping: restarts > 0 && seconds() - startedAt < Math.min(restarts, 6) * 10,
    };
  }

  /** A member that has not joined sees only itself. */
  #view(): RolloutView {
    const members = [...this.containers.values()].map((one) => ({
      name: one.name,
      address: "",
      isRunning: this.#isRunning(one),
      hasJoined: this.#groups[one.group]?.hasQuorum ? this.#isRunning(one) : this.#hasStarted(one),
    }));
    const { isRunning } = this.#seed;
    const present = [{ name: "seed", address: "", isRunning, hasJoined: isRunning }, ...members];
    const alive = (some: typeof present) =>
      new Map(some.map(({ name }) => [name, { status: "alive" as const }]));
    const cluster = alive(present.filter(({ hasJoined }) => hasJoined));
    const views = present
      .filter((member) => member.isRunning)
      .map((member) => ({
        viewer: member.name,
        seen: member.hasJoined ? cluster : alive([member]),
      }));
    return { present, views };
  }
}
