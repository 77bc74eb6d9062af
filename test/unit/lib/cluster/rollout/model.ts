/** A stack in memory, on a fake clock. It takes the place of Pulumi, Docker and Serf around the real scheduler and its driver. */
import { afterEach, beforeEach, vi } from "vitest";
import { readWorkloads } from "../../../../../lib/cluster/containers/workloadStates.ts";
import { EventRollout } from "../../../../../lib/cluster/rollout/events.ts";
import type { Request } from "../../../../../lib/cluster/results/relay.ts";
import { drive } from "../../../../../lib/cluster/rollout/driver.ts";
import { type Graph, inStages } from "../../../../../lib/cluster/rollout/graph.ts";
import type { RolloutView } from "../../../../../lib/cluster/rollout/health.ts";
import { leaveInOrder } from "../../../../../lib/cluster/rollout/leave.ts";
import { leavingSteps } from "../../../../../lib/cluster/rollout/leaveOrder.ts";
import type { ScheduledMember } from "../../../../../lib/cluster/rollout/member.ts";
import { observerOf } from "../../../../../lib/cluster/rollout/observe.ts";
import {
  describeFailures,
  describeInterruption,
  describeLeftDown,
  describeProgress,
  waitExplainer,
} from "../../../../../lib/cluster/rollout/report.ts";
import { Schedule } from "../../../../../lib/cluster/rollout/schedule.ts";
import { UserTasks } from "../../../../../lib/cluster/rollout/userTasks.ts";
import { watch } from "../../../../../lib/cluster/rollout/watch.ts";
import { EngineError } from "../../../../../lib/docker/api.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { workloadLabel } from "../../../../../lib/naming/labels.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

vi.mock(import("../../../../../lib/cluster/rollout/watch.ts"));
vi.mock(import("../../../../../lib/cluster/containers/workloadStates.ts"));
vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (milliseconds: number) => new Promise<void>((done) => setTimeout(done, milliseconds)),
}));

/** Gives each test of a file a new model. */
export function useModel(): () => Model {
  let model: Model;
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "Date"] });
    model = new Model();
  });
  afterEach(() => void vi.useRealTimers());
  return () => model;
}

export interface Version {
  /** Seconds until it passes its check. Default: 1. */
  readonly startsIn?: number;
  /** Seconds after which each run exits. Default: never. */
  readonly exitsAfter?: number;
  /** How many runs exit. Default: all. */
  readonly exits?: number;
  /** Whether the members with another version fail their check while it runs. */
  readonly poisons?: boolean;
  /** The one member that exits. Default: all do. */
  readonly only?: string;
  readonly isUncheckable?: boolean;
}

/** Of the declared event, for which every group has a handler. */
export interface Payload {
  readonly name: string;
  /** `fails`: the handler does. `breaks`: it succeeds, and the workload then fails its check. */
  readonly flaw?: "fails" | "breaks";
}

/** Seconds that the handler takes. */
const handlerTime = 2;

export interface Group {
  readonly count: number;
  readonly version: Version;
  /** Such a member joins first, has volumes, and passes its check only while a majority of its group has started. */
  readonly hasQuorum?: boolean;
  /** Whether it has no workload. */
  readonly isPlain?: boolean;
  readonly hasLeaveCommand?: boolean;
  readonly hasPreStopCommand?: boolean;
  /** For the order in which groups leave: all that it follows, also through others. */
  readonly after?: readonly string[];
}

/** A resource in `index.ts`. Times are in seconds. */
export interface UserResource {
  /** When its inputs have resolved, from the start of the `up`. */
  readonly at: number;
  /** It ends after this time, or once this is true. */
  readonly until: number | (() => boolean);
  readonly fails?: boolean;
}

export interface Config {
  readonly maxUnavailable: number;
  readonly groups: Readonly<Record<string, Group>>;
  readonly payload?: Payload;
  /** A new one replaces the seed. Default: 0. */
  readonly seedVersion?: number;
  /** Whether a transform makes the change. */
  readonly isUnexpected?: boolean;
  readonly targets?: readonly string[];
  readonly userResources?: readonly UserResource[];
  /** Seconds until the first Ctrl-C under `npm start`, and until one that reaches Pulumi. */
  readonly interruptAt?: number | undefined;
  readonly cancelAt?: number | undefined;
}

interface Run {
  /** Pulumi then finishes no further step. */
  readonly hasFailed: boolean;
  /** Ends the `up` with this message. */
  readonly stop: (message: string) => void;
}

interface Container {
  readonly name: string;
  readonly group: string;
  readonly version: Version;
  readonly createdAt: number;
  isKilled: boolean;
  isPaused?: boolean;
  isCutOff?: boolean;
  /** Whether every question to it times out, although it serves. */
  isSilent?: boolean;
  startedAt: number;
  restarts: number;
  passesSince: number | undefined;
  /** The payload that it has taken, and since when its handler runs or has run. */
  payload: Payload | undefined;
  takenAt: number;
}

export const minUptime = 5;
const timeout = 55;

const seconds = () => Date.now() / 1000;

const pause = (time: number) => new Promise((done) => setTimeout(done, time * 1000));

class Model {
  readonly containers = new Map<string, Container>();
  /** Called right before Pulumi deletes a running container. */
  onTake: (name: string) => unknown = () => undefined;
  /** The members that the last `up` has taken down, with the second at which it did. */
  taken = new Map<string, number>();
  /** Until when no member passes its check, in seconds. */
  electionUntil = 0;
  /** Seconds for which Pulumi builds images, and for which it replaces a member. */
  buildTime = 0;
  replaceTime: (name: string) => number = () => 2;
  /** How many of the next observations fail. */
  failingRequests = 0;
  /** Whether every question to any member times out, although they serve. */
  isOverloaded = false;
  /** The `leaveCommand`, which throws if it fails. */
  onLeaveCommand: (name: string) => unknown = () => undefined;
  /** The `preStopCommand` before a replacement, which throws if it fails. */
  onPreStop: (name: string) => unknown = () => undefined;
  /** Called right before a running member takes another payload. */
  onPayload: (name: string, isWithdrawn: boolean) => unknown = () => undefined;
  /** The members that the last `up` has removed for good, in that order. */
  left: string[] = [];
  /** The graph of the last `up`, which a review gets too. */
  graph: Graph | undefined;
  /** The members that have been ready since they were added. */
  readonly wereReady = new Set<string>();
  runningUserResources = 0;
  /** Called when a user's resource begins. */
  onUserResource: () => unknown = () => undefined;
  observations = 0;
  announced: string[] = [];
  readonly #engine = new FakeEngine();
  #groups: Config["groups"] = {};
  #payload: Payload | undefined;
  /** Also those that are gone. */
  readonly #lastGroups: Record<string, Group> = {};
  #seed = { version: -1, isRunning: false };

  constructor() {
    vi.mocked(watch).mockReturnValue((asked) => {
      this.observations++;
      return this.failingRequests-- > 0
        ? Promise.reject(new EngineError("GET", "no engine"))
        : Promise.resolve(this.#view(asked));
    });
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

  /** {@link taken}, with commas within a step. */
  get steps(): string {
    return [...Map.groupBy(this.taken.keys(), (name) => this.taken.get(name)).values()].join(" ");
  }

  membersOf(group: string): string[] {
    const { count = 0 } = this.#groups[group] ?? {};
    return Array.from({ length: count }, (_, index) => `${group}-${index + 1}`);
  }

  /** @returns the error; undefined if the `up` has succeeded. */
  async up(config: Config): Promise<string | undefined> {
    let outcome: { readonly error?: string } | undefined;
    const run = {
      hasFailed: false,
      stop: (error: string) => {
        run.hasFailed = true;
        outcome ??= { error };
      },
    };
    this.#deploy(config, run).then(
      () => (outcome ??= {}),
      (error: unknown) => run.stop((error as Error).message),
    );
    for (let time = 0; outcome === undefined; time++) {
      if (time > 2000) throw new Error("the `up` does not end");
      await vi.advanceTimersByTimeAsync(1000);
    }
    await vi.advanceTimersByTimeAsync(2000);
    return outcome.error;
  }

  #graphOf({ maxUnavailable, groups, seedVersion = 0, isUnexpected, targets }: Config): Graph {
    const member = (name: string, isNew: boolean, differs: boolean) => ({
      name,
      isNew,
      isExpected: differs && !isUnexpected,
      isSkipped: targets !== undefined && !targets.includes(name),
      wasPaused: this.containers.get(name)?.isPaused ?? false,
      wasStopped: this.containers.get(name)?.isKilled ?? false,
    });
    const seed = member("seed", !this.#seed.isRunning, seedVersion !== this.#seed.version);
    const after = seed.isExpected && !seed.isNew && maxUnavailable !== Infinity ? [] : ["seed"];
    const planned = Object.entries(groups).map(
      ([name, { version, hasQuorum = false, hasPreStopCommand = false, isPlain }]) => {
        const found = this.membersOf(name).flatMap((member) => this.containers.get(member) ?? []);
        const old = found.filter((one) => this.#isRunning(one) && one.version !== version);
        const isReverted =
          old.length > 0 &&
          found.some(
            (one) =>
              one.version === version && old.every((other) => other.createdAt > one.createdAt),
          );
        const members = this.membersOf(name).map((name) =>
          member(name, !this.containers.has(name), !this.#isKept(name, version)),
        );
        return {
          name,
          members,
          after,
          hasWorkload: !isPlain,
          isSerial: hasQuorum || hasPreStopCommand || found.some(({ isSilent }) => isSilent),
          isReverted,
          timeout,
          minUptime,
        };
      },
    );
    const seeds = {
      name: "seed",
      members: [seed],
      after: [],
      hasWorkload: false,
      isSerial: false,
      timeout,
    };
    const leaving = [...this.containers.values()]
      .filter(({ name, group }) => !this.membersOf(group).includes(name))
      .map(({ name, group }) => {
        const { hasQuorum = false, hasLeaveCommand, after = [] } = this.#lastGroups[group]!;
        const handover = hasLeaveCommand ? { command: ["leave"], timeout, minUptime } : undefined;
        return { name, group, hasData: hasQuorum, handover, after };
      });
    return {
      maxUnavailable,
      groups: inStages([seeds, ...planned], false),
      tasks: [],
      leaving: leavingSteps(leaving, maxUnavailable),
    };
  }

  #isKept(name: string, version: Version): boolean {
    const found = this.containers.get(name);
    return (
      found?.version === version && this.#isRunning(found) && !found.isPaused && !found.isSilent
    );
  }

  async #deploy(config: Config, run: Run): Promise<void> {
    const { groups, seedVersion = 0 } = config;
    Object.assign(this, { taken: new Map(), announced: [], left: [] });
    this.#groups = groups;
    this.#payload = config.payload;
    Object.assign(this.#lastGroups, groups);
    const graph = (this.graph = this.#graphOf(config));
    const schedule = new Schedule(graph);
    const stopPulumi = () => run.stop(`Pulumi has stopped. ${describeLeftDown(schedule) ?? ""}`);
    const userTasks = new UserTasks();
    const userResources = (config.userResources ?? []).map(async (resource) => {
      await pause(resource.at);
      await userTasks.run("mine", () => this.#runUserResource(resource, run));
      if (resource.fails) stopPulumi();
    });
    let [underWay, isInterrupted] = [0, false];
    if (config.cancelAt !== undefined) void pause(config.cancelAt).then(stopPulumi);
    if (config.interruptAt !== undefined)
      void pause(config.interruptAt).then(() => {
        isInterrupted = true;
        if (underWay === 0) stopPulumi();
      });
    const explainWait = waitExplainer(schedule, userTasks);
    const changed = schedule.members.filter(
      ({ name, group, planned }) =>
        !planned.isSkipped &&
        (name === "seed"
          ? seedVersion !== this.#seed.version
          : !this.#isKept(name, groups[group.name]!.version)),
    );
    const handling = (config.payload ? Object.keys(groups) : [])
      .flatMap((group) => this.membersOf(group))
      .map((name) => ({ name, address: "", container: { name, engine: this.#engine }, timeout }));
    const read = (members: readonly { name: string }[], request?: Request) =>
      Promise.resolve(members.map(({ name }) => this.#eventState(name, request)));
    const events = new EventRollout({ read }, handling);
    const errors: string[] = [];
    const change = (member: ScheduledMember) =>
      changeOrFail(member).catch((error: unknown) => {
        errors.push((error as Error).message);
        return "rejected" as const;
      });
    const changeOrFail = async (member: ScheduledMember) => {
      const { name, group } = member;
      if (run.hasFailed || member.planned.isSkipped) return "unchanged";
      if (groups[group.name]?.hasPreStopCommand && member.isPlannedStop) this.onPreStop(name);
      if (!changed.includes(member)) return (await events.apply(member)) ? "updated" : "unchanged";
      const found = this.containers.get(name);
      if (found ? this.#isRunning(found) : member.hasPermit) {
        this.taken.set(name, seconds());
        this.onTake(name);
      }
      if (name === "seed") {
        this.#seed = { version: seedVersion, isRunning: false };
        await pause(2);
        this.#seed.isRunning = true;
      } else await this.#replace(name, group.name, groups[group.name]!.version, run);
      return "replaced";
    };
    const observed = await drive(schedule, {
      prepared: pause(this.buildTime),
      observe: observerOf(
        { labels, engines: [this.#engine], seed: { name: "seed", address: "" } },
        new Map(),
        events,
      ),
      change,
      run: () => Promise.resolve(true),
      announce: (members) => this.announced.push(describeProgress(schedule, members)),
      userTasks,
      track: () => {
        underWay = schedule.underWay.length;
        if (!run.hasFailed) this.announced.push(...[explainWait(seconds()) ?? []].flat());
      },
      isInterrupted: () => isInterrupted || run.hasFailed,
    });
    if (!schedule.hasSucceeded) {
      const failures = await describeFailures(schedule, observed, seconds());
      throw new Error(
        [...(isInterrupted ? [describeInterruption(schedule)] : []), ...errors, ...failures].join(
          "\n",
        ),
      );
    }
    await Promise.all(userResources);
    const found = run.hasFailed ? [] : await listContainers(this.#engine, labels);
    if (found.length > 0)
      await leaveInOrder(graph, {
        engines: [this.#engine],
        labels,
        containerOf: (wanted) => found.find(({ name }) => name === wanted),
        track: (names) => (underWay = names.length),
        announce: (message) => this.announced.push(message),
        isInterrupted: () => isInterrupted || run.hasFailed,
      });
    // Pulumi deletes the rest.
    for (const { name } of graph.leaving!.flat()) if (!run.hasFailed) this.#leave(name);
  }

  async #runUserResource({ until }: UserResource, run: Run): Promise<void> {
    if (run.hasFailed) return;
    this.onUserResource();
    this.runningUserResources++;
    if (typeof until === "number") await pause(until);
    else while (!until()) await pause(1);
    this.runningUserResources--;
  }

  #leave(name: string): void {
    if (this.containers.has(name)) this.left.push(name);
    this.wereReady.delete(name);
    this.remove(name);
  }

  remove(name: string): void {
    this.containers.delete(name);
    this.#engine.containers = this.#engine.containers.filter((other) => other.name !== name);
  }

  async #replace(name: string, group: string, version: Version, run: Run): Promise<void> {
    this.remove(name);
    await pause(this.replaceTime(name));
    if (run.hasFailed) return;
    const [createdAt, startedAt] = [seconds(), seconds()];
    const start = { isKilled: false, restarts: 0, passesSince: undefined };
    const event = { payload: this.#payload, takenAt: startedAt };
    const container = { name, group, version, createdAt, startedAt, ...start, ...event };
    this.containers.set(name, container);
    this.#engine.addContainer(name, {
      labels: { ...labels, "serf.role": "joiner", "serf.group": group, [workloadLabel]: "image" },
      log: `log of ${name}`,
      run: () => {
        if (!this.#isRunning(container)) throw new Error("the container is not running");
        this.onLeaveCommand(name);
        return "";
      },
    });
    this.#engine.answers[`DELETE /containers/${name}`] = () => this.#leave(name);
    this.#engine.answers[`HEAD /containers/${name}/archive`] = ({ path }) => {
      const isMark = path.endsWith(".was-ready");
      if (isMark && !this.wereReady.has(name)) throw new EngineError("HEAD", "no such file", 404);
      const stat = JSON.stringify({ mode: isMark ? 0o644 : 2 ** 31 + 0o755 });
      return { "x-docker-container-path-stat": Buffer.from(stat).toString("base64") };
    };
  }

  /** Whether a member has succeeded on this payload. */
  hasRun(name: string, payload: Payload | undefined): boolean {
    const container = this.containers.get(name)!;
    return container.payload === payload && this.#hasEnded(container) && payload?.flaw !== "fails";
  }

  #hasEnded({ payload, takenAt, startedAt }: Container): boolean {
    return payload === undefined || seconds() >= Math.max(takenAt, startedAt) + handlerTime;
  }

  #eventState(name: string, { action }: Request = {}) {
    const container = this.containers.get(name);
    if (container === undefined || !this.#isRunning(container)) return undefined;
    if (action !== undefined && !this.hasRun(name, this.#payload)) {
      if (container.payload !== this.#payload) this.onPayload(name, action === "withdraw and take");
      Object.assign(container, {
        payload: this.#payload,
        takenAt: seconds(),
        passesSince: undefined,
      });
    }
    const isDue = !this.hasRun(name, container.payload);
    return {
      Outdated: container.payload === this.#payload ? "" : "deploy",
      Due: isDue ? "deploy" : "",
      Failure: isDue && this.#hasEnded(container) ? "handler deploy has failed" : "",
      HasBegun: true,
    };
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
      const { exitsAfter = Infinity, exits = Infinity, only = container.name } = version;
      if (
        !isKilled &&
        only === container.name &&
        seconds() - startedAt >= exitsAfter &&
        restarts < exits
      )
        Object.assign(container, { restarts: restarts + 1, startedAt: seconds() + 1 });
      const { count = 0, hasQuorum = false } = this.#groups[group] ?? {};
      const peers = all.filter((other) => other.group === group && this.#hasStarted(other));
      const passes =
        peers.includes(container) &&
        this.hasRun(container.name, container.payload) &&
        container.payload?.flaw !== "breaks" &&
        (!hasQuorum || peers.length > count / 2) &&
        seconds() >= this.electionUntil &&
        !peers.some((other) => other.version.poisons && other.version !== version);
      container.passesSince = passes ? (container.passesSince ?? seconds()) : undefined;
      if (this.isReady(container.name)) this.wereReady.add(container.name);
    }
  }

  #stateOf(container: Container) {
    const { name, group, version, restarts, startedAt } = container;
    const isReady = this.#groups[group]?.isPlain ? this.#isRunning(container) : this.isReady(name);
    if (isReady) this.wereReady.add(name);
    const isUnknown =
      this.#isRunning(container) && (version.isUncheckable === true || this.#isSilent(name));
    return {
      engine: this.#engine,
      reason: isReady && !isUnknown ? undefined : "its workload is not ready",
      kind: isUnknown ? ("uncheckable" as const) : undefined,
      restarts,
      isCrashLooping: restarts > 0 && seconds() - startedAt < Math.min(restarts, 6) * 10,
    };
  }

  #isSilent(name: string): boolean {
    return this.isOverloaded || this.containers.get(name)?.isSilent === true;
  }

  /** A member that has not joined sees only itself. */
  #view(asked: readonly string[]): RolloutView {
    const members = [...this.containers.values()].map((one) => {
      const { hasQuorum, isPlain } = this.#groups[one.group] ?? {};
      const { name, isPaused = false, isCutOff } = one;
      const hasJoined = hasQuorum && !isPlain ? this.#isRunning(one) : this.#hasStarted(one);
      return {
        name,
        isPaused,
        isRunning: this.#isRunning(one) && !isPaused,
        hasWorkload: !isPlain,
        hasJoined,
        isCutOff,
      };
    });
    const { isRunning } = this.#seed;
    const present = [
      { name: "seed", isRunning, hasJoined: isRunning, isCutOff: false },
      ...members,
    ];
    const joined = present.filter(({ hasJoined }) => hasJoined);
    const seenBy = (viewer: (typeof present)[number]) =>
      (viewer.hasJoined ? joined : [viewer]).map((other) => {
        const isLost = other !== viewer && (other.isCutOff === true || viewer.isCutOff === true);
        return [other.name, { status: isLost ? "failed" : "alive" }] as const;
      });
    const views = present
      .filter((member) => member.isRunning && asked.includes(member.name))
      .map((member) => ({
        viewer: member.name,
        seen: this.#isSilent(member.name) ? undefined : new Map(seenBy(member)),
      }));
    return { present, views };
  }
}
