/**
 * A stack in memory, on a fake clock, for the real `Change`. This file takes the place of Pulumi, and `model/members.ts` that
 * of Docker and Serf. Times are in seconds.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, vi } from "vitest";
import { Change } from "../../../../../components/rollout/change.ts";
import { UpLock } from "../../../../../components/rollout/upLock.ts";
import { withCrashLoopsDown } from "../../../../../lib/cluster/containers/crashLoops.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { agentDrift } from "../../../../../lib/cluster/observe/observedCluster.ts";
import {
  planAgents,
  type PlannedMember,
  withImage,
} from "../../../../../lib/cluster/plan/agents.ts";
import type { Graph } from "../../../../../lib/cluster/rollout/graph.ts";
import { leaveInputOf } from "../../../../../lib/cluster/rollout/leaveOrder.ts";
import { isSeedLast, planGraph } from "../../../../../lib/cluster/rollout/plan.ts";
import { hasPreStopCommand } from "../../../../../lib/cluster/rollout/preStop.ts";
import { requestStop } from "../../../../../lib/cluster/rollout/stopRequests.ts";
import { UserTasks } from "../../../../../lib/cluster/rollout/userTasks.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import type { EngineClient } from "../../../../../lib/docker/api.ts";
import type { Engine } from "../../../../../lib/docker/engine.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { containerType } from "../../../../../lib/naming/resourceTypes.ts";
import { parsePulumiArguments } from "../../../../../lib/pulumi/pulumiCommand.ts";
import type { GroupEvents } from "../../../../../lib/cluster/plan/events.ts";
import {
  interruptionVariable,
  requestInterruption,
} from "../../../../../lib/system/interruption.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { planInput } from "../../../support/planInput.ts";
import {
  type Config,
  labels,
  prefix,
  payloadFor,
  settingsOf,
  type UserResource,
  type Version,
} from "./model/config.ts";
import { Members, seconds } from "./model/members.ts";
import { setListening } from "./model/sockets.ts";
import {
  eventsResource,
  labelsOf,
  type RecordedMember,
  resourcesOf,
  urnOf,
} from "./model/state.ts";

export type { Config, Group, Payload, UserResource, Version } from "./model/config.ts";

let model: Model;
/** The `up` that is under way. */
let run: Run;

vi.mock("@pulumi/pulumi", () => ({
  RunError: class RunError extends Error {
    static isInstance = (error: unknown) => error instanceof RunError;
  },
  log: {
    info: (message: string) => model.announced.push(message.replaceAll(prefix, "")),
    warn: (message: string) => model.announced.push(message.replaceAll(prefix, "")),
  },
  runtime: { isDryRun: () => false },
  getOrganization: () => "organization",
  getProject: () => "serf",
  getStack: () => "test",
}));
vi.mock("../../../../../components/runtime/pulumiInternals.ts", () => ({
  isUnitTest: () => false,
  pulumiCommand: () => parsePulumiArguments(run.arguments),
  runToTheEnd: (steps: (awaitOthers: () => Promise<unknown>) => Promise<void>) =>
    steps(run.awaitUserResources),
  haveResourcesSucceeded: () => Promise.resolve(!run.hasEnded),
  warnIfEndedEarly: (describe: () => string | undefined) => run.warnIfEndedEarly(describe),
}));
vi.mock("../../../../../lib/serf/open.ts", () => ({
  openInContainer: (_: Engine, name: string) =>
    Promise.resolve({
      isOver: true,
      members: () => Promise.resolve(model.seenBy(name.slice(prefix.length))),
      join: () => Promise.resolve(0),
      close: () => Promise.resolve(),
    }),
}));
vi.mock("node:net", async (original) => ({
  ...(await original<object>()),
  ...(await import("./model/sockets.ts")),
}));
// Node's promised timers do not follow the fake clock.
vi.mock("node:timers/promises", () => ({
  setTimeout: (milliseconds: number) => pause(milliseconds / 1000),
}));

/** Gives each test of a file a new model. */
export function useModel(): () => Model {
  beforeEach(() => {
    vi.useFakeTimers({
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"],
      now: 1e12,
    });
    model = new Model();
  });
  afterEach(() => void vi.useRealTimers());
  return () => model;
}

const pause = (time: number) => new Promise<void>((done) => setTimeout(done, time * 1000));
const never = () => new Promise<never>(() => undefined);

/** One `pulumi up`. */
class Run {
  readonly config: Config;
  /** Pulumi then begins no further step, and the program gets no further answer. */
  hasEnded = false;
  error: string | undefined;
  readonly userResources: Promise<void>[] = [];
  #describeEarlyEnd: (() => string | undefined) | undefined;

  constructor(config: Config) {
    this.config = config;
  }

  get arguments(): string[] {
    const { targets = [], excluded = [], hasDependents } = this.config;
    const option = excluded.length > 0 ? "--exclude" : "--target";
    const named = [...targets, ...excluded].map((name) => urnOf(containerType, name));
    // As for a resource of the user's.
    if (this.config.targets?.length === 0) named.push(urnOf("example:index:Other", "mine"));
    const dependents = hasDependents ? [`${option}-dependents`] : [];
    if (this.config.violatedPlan) return ["up", "--plan", this.config.violatedPlan];
    return ["up", ...named.flatMap((urn) => [option, urn]), ...dependents];
  }

  readonly awaitUserResources = () => Promise.all(this.userResources);

  warnIfEndedEarly(describe: () => string | undefined): () => void {
    this.#describeEarlyEnd = describe;
    return () => (this.#describeEarlyEnd = undefined);
  }

  end(error?: string): void {
    if (!this.hasEnded) this.error = error?.replaceAll(prefix, "");
    this.hasEnded = true;
  }

  /** After Ctrl-C, or when a resource has failed. */
  stop(): void {
    this.end(`Pulumi has stopped. ${this.#describeEarlyEnd?.() ?? ""}`);
  }

  /** The engine as the program of this run reaches it. */
  engineOf({ client }: Engine): Engine {
    const own: EngineClient = {
      ...client,
      request: (request) => (this.hasEnded ? never() : client.request(request)),
    };
    return { ...onlyEngine, client: own };
  }
}

/** A member's container as a resource. */
interface Resource {
  readonly isIncluded: boolean;
  /** Resolves when Pulumi is done with it. */
  readonly isReplaced: Promise<boolean>;
}

type Plan = Awaited<ReturnType<Model["plan"]>>;

class Model extends Members {
  /** Called right before Pulumi deletes a running container that it replaces. */
  onTake: (name: string) => unknown = () => undefined;
  /** The members that the last `up` has taken down, with the second at which it did. */
  taken = new Map<string, number>();
  /** The members that Pulumi has not left out of the last `up`. */
  included: string[] = [];
  /** For which Pulumi builds images, and for which it replaces a member. */
  buildTime = 0;
  /** Whether Pulumi includes the images. */
  hasImages = true;
  replaceTime: (name: string) => number = () => 2;
  /** The graph of the last `up`, which a review gets too. */
  graph: Graph | undefined;
  runningUserResources = 0;
  /** Called when a user's resource begins. */
  onUserResource: () => unknown = () => undefined;
  announced: string[] = [];
  readonly #state = new Map<string, RecordedMember>();
  #confirmedEvents: readonly GroupEvents[] = [];
  /** By group, the image that the program declares for each version. */
  readonly #images = new Map<string, Map<Version, string>>();
  readonly #seedVersions: Version[] = [];

  /** {@link taken}, with commas within a step. */
  get steps(): string {
    return [...Map.groupBy(this.taken.keys(), (name) => this.taken.get(name)).values()].join(" ");
  }

  membersOf(group: string): string[] {
    const { count = 0 } = run.config.groups[group] ?? {};
    return Array.from({ length: count }, (_, index) => `${group}-${index + 1}`);
  }

  /** @returns the error; undefined if the `up` has succeeded. */
  async up(config: Config): Promise<string | undefined> {
    const own = (run = new Run(config));
    Object.assign(this, { taken: new Map(), announced: [], left: [], included: [] });
    const folder = mkdtempSync(join(tmpdir(), "model-"));
    vi.stubEnv(interruptionVariable, config.interruptAt === undefined ? undefined : folder);
    if (config.cancelAt !== undefined) void pause(config.cancelAt).then(() => own.stop());
    if (config.interruptAt !== undefined)
      void pause(config.interruptAt).then(() => {
        if (!own.hasEnded && requestInterruption(folder).length === 0) own.stop();
      });
    this.#deploy(own).then(
      () => own.end(),
      (error: unknown) => own.end((error as Error).message),
    );
    for (let time = 0; !own.hasEnded; time++) {
      if (time > 2000) throw new Error("the `up` does not end");
      await vi.advanceTimersByTimeAsync(1000);
    }
    this.disconnect();
    setListening(undefined);
    rmSync(folder, { recursive: true });
    await vi.advanceTimersByTimeAsync(2000);
    return own.error;
  }

  /** What `planStack` gives to `Change`. */
  async plan(run: Run) {
    const { config } = run;
    const base = planInput(settingsOf(config), namesOf("serf", "test"));
    const groups = Object.entries(config.groups);
    const extensions = groups.map(([name, { isPlain, hasQuorum }]) => {
      // Like the balancers.
      const whyNotReady = () => Promise.resolve(undefined);
      const member = () => ({
        container: { limits: base.settings.limits },
        displaces: [],
        whyNotReady,
      });
      const image = this.#imageOf(name, config);
      return [name, { image, ...(isPlain && hasQuorum && { member }) }] as const;
    });
    const input = {
      ...base,
      engines: [run.engineOf(this.engine)] as const,
      extension: { ...base.extension, groups: new Map(extensions) },
    };
    const members = [...this.#state.values()].flatMap(resourcesOf);
    const recorded = readRecordedState([...members, eventsResource(this.#confirmedEvents)]);
    const agents = planAgents(input, recorded);
    const seed = withImage(agents.seed, this.#imageOf("seed", config));
    return {
      ...input,
      recorded,
      agents: { ...agents, seed },
      owner: { labels, recorded: recorded.ids },
      services: [],
      workloadImages: new Map<string, never>(),
      generations: new Generations(recorded, await this.#observe(input.engines[0], config)),
    };
  }

  async #observe(engine: Engine, config: Config) {
    const { failingRequests, observations } = this;
    this.failingRequests = 0;
    const listed = listContainers(engine, labels);
    Object.assign(this, { failingRequests, observations });
    const silent = this.all.filter(({ isSilent }) => isSilent);
    return {
      inventory: await withCrashLoopsDown({ ...emptyInventory, containers: await listed }),
      asDeclared: this.all.flatMap(({ name }) =>
        this.hasRun(name, payloadFor(config, name)) ? prefix + name : [],
      ),
      drifted: new Map(silent.map(({ name }) => [prefix + name, [agentDrift.silent]])),
    };
  }

  #versionOf(group: string, { groups, seedVersion = 0 }: Config): Version {
    return groups[group]?.version ?? (this.#seedVersions[seedVersion] ??= {});
  }

  #imageOf(group: string, config: Config): string {
    const images = this.#images.get(group) ?? new Map<Version, string>();
    const version = this.#versionOf(group, config);
    const current = this.#state.get(group === "seed" ? group : `${group}-1`);
    const unchanged = config.isUnexpected ? current?.member.container.image : undefined;
    if (!images.has(version)) images.set(version, unchanged ?? `${group}:${images.size}`);
    this.#images.set(group, images);
    return images.get(version)!;
  }

  async #deploy(run: Run): Promise<void> {
    const { groups, targets, userResources = [], changedSettings, taskError } = run.config;
    const plan = await this.plan(run);
    const { seed, joiners } = plan.agents;
    const userTasks = new UserTasks();
    const change = new Change({ ...plan, changedSettings }, new UpLock(), userTasks);
    if (taskError) change.addTask({ name: "release", after: [] }).report(Promise.reject(taskError));
    const base = pause(this.buildTime).then(() => {
      Object.assign(this.groups, groups);
      for (const { container } of this.hasImages ? [seed, ...joiners] : [])
        this.engine.addImage(container.image);
      if (targets === undefined) this.payloadOf = (name) => payloadFor(run.config, name);
    });
    const resources = new Map<PlannedMember, Resource>();
    for (const member of [seed, ...joiners].sort(byDependencies)) {
      const after = member.container.workload?.after ?? [];
      const isNeeded = (other: PlannedMember) =>
        other === seed ? !isSeedLast(plan, seed) : after.includes(other.group);
      const needed = [...resources].flatMap(([other, resource]) =>
        isNeeded(other) ? resource : [],
      );
      const isIncluded = includes(run.config, member.id, needed);
      const slot = change.addMember(member);
      const isReplaced = Promise.all([
        slot.ready,
        base,
        ...needed.map((one) => one.isReplaced),
      ]).then(() => (run.hasEnded ? never() : isIncluded && this.#register(member, plan, run)));
      slot.report(isReplaced);
      resources.set(member, { isIncluded, isReplaced });
      if (isIncluded) this.included.push(member.id);
    }
    for (const resource of userResources)
      run.userResources.push(this.#runUserResource(resource, userTasks, run));
    this.graph = planGraph(plan, [seed, ...joiners]);
    await change.run(base, undefined);
    if (this.included.length === resources.size) this.#confirmedEvents = plan.agents.joinerGroups;
    // Pulumi deletes the rest.
    const declared = [seed, ...joiners].map(({ id }) => id);
    const surplus = this.graph.leaving!.flat().map(({ name }) => name.slice(prefix.length));
    for (const name of new Set([...surplus, ...this.#state.keys()])) {
      if (run.hasEnded || declared.includes(name) || !includes(run.config, name, [])) continue;
      if (this.containers.has(name)) this.onLeave(name);
      this.leave(name);
      this.#state.delete(name);
    }
  }

  /** @returns whether the member has a new container. */
  async #register(member: PlannedMember, plan: Plan, run: Run): Promise<boolean> {
    const { id: name, group } = member;
    const version = this.#versionOf(group, run.config);
    const wanted = labelsOf(member, plan.generations.ofContainer(member.name));
    const context = { ...plan, labels, recordedCommands: plan.recorded.commands };
    const index = plan.agents.joiners.indexOf(member);
    const leave = index < 0 ? undefined : leaveInputOf(context, member, index);
    const recorded = this.#state.get(name);
    if (
      recorded?.version === version &&
      JSON.stringify(recorded.labels) === JSON.stringify(wanted)
    ) {
      this.#state.set(name, { ...recorded, member, leave });
      return false;
    }
    // Pulumi first deletes what it replaces with the container.
    if (recorded && hasPreStopCommand(recorded.member)) {
      const [request] = await Promise.allSettled([requestStop({ labels, name: member.name })]);
      // The script takes longer to end than the program takes to report its errors.
      if (request.status === "rejected") await pause(0.1).then(() => run.stop());
      if (run.hasEnded) return never();
    }
    const found = this.find(name);
    if (found && this.isRunning(found)) {
      this.taken.set(name, seconds());
      this.replaced.add(name);
      this.onTake(name);
    }
    this.remove(name);
    await pause(this.replaceTime(name));
    if (run.hasEnded) return never();
    const { id } = this.create(name, group, version, wanted);
    this.#state.set(name, { member, containerId: id, labels: wanted, version, leave });
    return true;
  }

  async #runUserResource({ at, until, fails }: UserResource, tasks: UserTasks, run: Run) {
    if (at > 0) await pause(at);
    await tasks.run("mine", async () => {
      if (run.hasEnded) return;
      this.onUserResource();
      this.runningUserResources++;
      if (typeof until === "number") await pause(until);
      else while (!until()) await pause(1);
      this.runningUserResources--;
    });
    if (fails) run.stop();
  }
}

/** A group follows more groups than any of those does. */
function byDependencies(a: PlannedMember, b: PlannedMember): number {
  const depthOf = ({ container }: PlannedMember) => container.workload?.after.length ?? 0;
  return depthOf(a) - depthOf(b);
}

/** Whether Pulumi works on a member, which depends on these resources. */
function includes(config: Config, name: string, needed: readonly Resource[]): boolean {
  const { targets, excluded = [], hasDependents } = config;
  if (config.violatedPlan) return false;
  const followed = hasDependents ? needed : [];
  if (targets) return targets.includes(name) || followed.some(({ isIncluded }) => isIncluded);
  return !excluded.includes(name) && followed.every(({ isIncluded }) => isIncluded);
}
