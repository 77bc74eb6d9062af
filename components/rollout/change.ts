/** Connects the declared resources to `lib/cluster/rollout`. Pulumi decides what changes, and the rollout decides when. */
import * as pulumi from "@pulumi/pulumi";
import { findKillOfReplaced } from "../../lib/cluster/containers/kills.ts";
import { limitProcesses } from "../../lib/cluster/containers/processLimit.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import { drive } from "../../lib/cluster/rollout/driver.ts";
import { type Graph, type GraphTask } from "../../lib/cluster/rollout/graph.ts";
import { leaveInOrder } from "../../lib/cluster/rollout/leave.ts";
import type { Outcome, ScheduledMember } from "../../lib/cluster/rollout/member.ts";
import { observerOf } from "../../lib/cluster/rollout/observe.ts";
import { checkPartialImages, checkPartialRun } from "../../lib/cluster/rollout/partialRun.ts";
import { type ChangeInput, planGraph } from "../../lib/cluster/rollout/plan.ts";
import { hasPreStopCommand, runPreStopCommand } from "../../lib/cluster/rollout/preStop.ts";
import {
  describeEarlyExits,
  describeFailures,
  describeInterruption,
  describeLeftDown,
} from "../../lib/cluster/rollout/failures.ts";
import {
  describeProgress,
  reasonsToWait,
  waitExplainer,
} from "../../lib/cluster/rollout/progress.ts";
import { Schedule } from "../../lib/cluster/rollout/schedule.ts";
import { type StopRequest, StopRequests } from "../../lib/cluster/rollout/stopRequests.ts";
import { MemberUpdates } from "../../lib/cluster/rollout/update.ts";
import { UserTasks } from "../../lib/cluster/rollout/userTasks.ts";
import { watchedCluster } from "../../lib/cluster/rollout/watch.ts";
import { ignoreEngineError } from "../../lib/docker/api.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { isInterruptionRequested, recordUnderWay } from "../../lib/system/interruption.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { describeTaskError, throwInputError } from "../runtime/inputError.ts";
import {
  haveResourcesSucceeded,
  pulumiCommand,
  runToTheEnd,
  warnIfEndedEarly,
} from "../runtime/pulumiInternals.ts";
import {
  isPartialRun,
  isReadOnlyRun,
  isRefreshOrDestroy,
  qualifiedStackName,
  savedPlan,
} from "../runtime/runMode.ts";
import type { UpLock } from "./upLock.ts";
import { explainingWait, type Say } from "../../lib/output/waits.ts";
import { describePreStop } from "../../lib/cluster/rollout/handover.ts";
import { type ObservedMembers } from "../../lib/cluster/rollout/health.ts";
import { showStatus } from "../runtime/scriptNotes.ts";
import { plannedLabel } from "../../lib/docker/images/savedPlan.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import { unknownString } from "../../lib/naming/resourceTypes.ts";

type Input = ChangeInput &
  DesiredStack & {
    /** A sentence with which an error begins. Default: none have changed, or that is not known. */
    readonly changedSettings?: string | undefined;
  };

const abandoned = Symbol("abandoned");

/** The place of a member or a task in the change. */
class Slot {
  readonly #ready: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #abandoned = Promise.withResolvers<typeof abandoned>();
  #result: Promise<unknown> | undefined;
  /** Whether Pulumi certainly leaves out a pending change of the member. It is known once the slot is ready. */
  isChangeSkipped = false;
  /** Resolves when Pulumi may work on it. A promise, unlike an output, records no dependency in the state. */
  readonly ready = this.#ready.promise;

  /** Takes a promise that resolves when Pulumi is done: for a member, to whether it has a new container or process. */
  report(result: Promise<unknown>): void {
    this.#result = result;
    // An unhandled rejection would end the program at once. `open` passes it on.
    result.catch(() => undefined);
  }

  async open(): Promise<unknown> {
    this.#ready.resolve();
    return await Promise.race([this.#abandoned.promise, this.#result]);
  }

  /** For when Pulumi waits for a stop that is refused, so that there will be no result. */
  abandon(): void {
    this.#abandoned.resolve(abandoned);
  }
}

/** Collects members and tasks while they are declared, and then lets each go when the schedule says so. */
export class Change {
  readonly #input: Input;
  readonly #members = new Map<string, PlannedMember>();
  readonly #tasks: GraphTask[] = [];
  readonly #slots = new Map<string, Slot>();
  readonly #errors = new Set<string>();
  /** The process limits are set while the change goes on. */
  readonly #limits: Promise<void>[] = [];
  /** By member, whether its `preStopCommand` has succeeded or was not due. */
  readonly #preparedStops = new Map<string, Promise<boolean>>();
  readonly #savedPlan = savedPlan();
  readonly #stopRequests = new StopRequests();
  readonly #lock: UpLock;
  readonly #userTasks: UserTasks;
  readonly #layerImages = Promise.withResolvers<unknown>();
  #startsWithSeed = false;
  #hasBase = false;

  /**
   * Resolves when the images of the layer are built and checked. A failure makes Pulumi stop wherever it is, which may be
   * between the deletion of a member and the creation of the next. So all images come before the first running member.
   */
  readonly layerImages = this.#layerImages.promise;

  /** In a terminal, Pulumi has room for a few words. */
  readonly #explain: Say = (line) =>
    showStatus(
      line.replaceAll(`${this.#input.names.prefix}-`, "").replace(": its workload ", ": it "),
    );

  constructor(input: Input, lock: UpLock, userTasks = new UserTasks()) {
    this.#input = input;
    this.#lock = lock;
    this.#userTasks = userTasks;
  }

  addMember(member: PlannedMember): Slot {
    this.#members.set(member.name, member);
    return this.slotOf(member.name);
  }

  /** For a layer. The task follows the members without a workload, and fails if its report rejects with a `RunError`. */
  addTask(task: GraphTask): Slot {
    this.#tasks.push(task);
    return this.slotOf(task.name);
  }

  /** For joiners that wait for the seed's container, which a rolling change otherwise replaces after them. */
  startWithSeed(): void {
    this.#startsWithSeed = true;
  }

  slotOf(name: string): Slot {
    if (!this.#slots.has(name)) this.#slots.set(name, new Slot());
    return this.#slots.get(name)!;
  }

  /**
   * Call it when everything is declared.
   *
   * @param base resolves when the members' images, network and volumes are there.
   * @throws pulumi.RunError with all failures, once nothing is under way.
   */
  run(base: Promise<unknown>, layerImages: Promise<unknown> | undefined): Promise<void> {
    // Not in the promise, so that a refusal keeps all resources from Pulumi.
    const graph = this.#plan();
    for (const { name, isExpected, isSkipped } of graph.groups.flatMap(({ members }) => members))
      this.slotOf(name).isChangeSkipped = Boolean(isExpected && isSkipped);
    this.#layerImages.resolve(layerImages);
    if (isReadOnlyRun()) return this.#preview(graph);
    return runToTheEnd(async (awaitOtherResources) => {
      try {
        await this.#changeMembers(graph, this.#prepare(graph, base, layerImages));
        // What Pulumi deletes from here on replaces no member.
        this.#stopRequests.close();
        await awaitOtherResources();
        if (graph.leaving?.length && (await haveResourcesSucceeded(qualifiedStackName())))
          await this.#removeLeaving(graph);
      } finally {
        await this.#lock.release();
        this.#stopRequests.close();
      }
    });
  }

  #plan(): Graph {
    const command = pulumiCommand();
    const input = { ...this.#input, startsWithSeed: this.#startsWithSeed, command };
    const members = [...this.#members.values()];
    const graph = planGraph(input, members, this.#tasks);
    if (!command.isTargeted || isRefreshOrDestroy()) return graph;
    checkPartialRun(input, graph, members);
    // Only Pulumi knows which members such a run deletes.
    return { ...graph, leaving: [] };
  }

  async #prepare(graph: Graph, base: Promise<unknown>, layerImages: unknown): Promise<void> {
    await Promise.all([base.then(() => (this.#hasBase = true)), layerImages]);
    if (!isPartialRun()) return;
    await checkPartialImages(this.#input, graph, [...this.#members.values()]).catch(
      throwInputError,
    );
  }

  async #preview(graph: Graph): Promise<void> {
    recordFact(this.#input.recorded, { kind: "rollout", graph });
    await Promise.all([...this.#slots.values()].map((slot) => slot.open()));
  }

  async #changeMembers(graph: Graph, prepared: Promise<unknown>): Promise<void> {
    const schedule = new Schedule(graph);
    const checks = new Map([...this.#members].map(([name, member]) => [name, member.whyNotReady]));
    const updates = new MemberUpdates(this.#input, [...this.#members.values()]);
    if ([...this.#members.values()].some(hasPreStopCommand))
      await this.#stopRequests.listen(this.#input.owner.labels, (request) =>
        this.#mayStop(request, schedule),
      );
    const explainWait = waitExplainer(schedule, this.#userTasks);
    // If `drive` throws, the warning stays for the program's exit.
    const cancelWarning = warnIfEndedEarly(() => describeLeftDown(schedule));
    const observe = observerOf(watchedCluster(this.#input), checks, updates.events);
    let latest: ObservedMembers = new Map();
    const driven = drive(schedule, {
      prepared,
      userTasks: this.#userTasks,
      observe: async (members) => (latest = await observe(members)),
      change: (member) => this.#changeMember(member, updates),
      run: ({ name }) => this.#runTask(name),
      announce: (members) => inform(describeProgress(schedule, members)),
      track: () => {
        recordUnderWay(schedule.underWay.map(({ name }) => name));
        inform(explainWait(Date.now() / 1000));
      },
      isInterrupted: isInterruptionRequested,
    }).finally(() => updates.close());
    const observed = await explainingWait(
      driven,
      () => reasonsToWait(schedule, latest),
      this.#explain,
    );
    cancelWarning();
    await Promise.all(this.#limits);
    const earlyExits = schedule.hasSucceeded && (await describeEarlyExits(schedule, observed));
    if (earlyExits) void pulumi.log.warn(earlyExits);
    if (schedule.hasSucceeded && this.#errors.size === 0) return;
    const interruption = isInterruptionRequested() ? [describeInterruption(schedule)] : [];
    const failures = await describeFailures(schedule, observed, Date.now() / 1000);
    const lines = [this.#input.changedSettings, ...interruption, ...this.#errors, ...failures];
    throw new pulumi.RunError(lines.filter(Boolean).join("\n"));
  }

  #removeLeaving(graph: Graph): Promise<void> {
    return leaveInOrder(graph, {
      ...watchedCluster(this.#input),
      containerOf: (name) => this.#input.generations.container(name),
      track: recordUnderWay,
      announce: inform,
      explain: this.#explain,
      isInterrupted: isInterruptionRequested,
    }).catch(throwInputError);
  }

  /** A member that keeps its container gets its group's edited templates and events, under the same permit. */
  async #changeMember(scheduled: ScheduledMember, updates: MemberUpdates): Promise<Outcome> {
    const { name, isExpected, isSkipped } = scheduled.planned;
    const member = this.#members.get(name)!;
    const reject = (error: unknown): Outcome => {
      this.#errors.add((error as Error).message);
      return "rejected";
    };
    // Any other stop is known only when Pulumi has begun it, and asks.
    const isStopCertain = isExpected && !isPartialRun() && this.#isAsPlanned(member);
    if (isStopCertain && !(await this.#prepareStop(scheduled))) return "rejected";
    const isReplaced = await this.slotOf(name).open();
    if (isReplaced === abandoned) return "rejected";
    if (isReplaced || (this.#input.generations.lacksProcessLimit(name) && !isSkipped))
      this.#limits.push(this.#limitProcesses(member));
    if (isReplaced) {
      await this.#warnOfKill(name);
      return "replaced";
    }
    if (isSkipped || scheduled.events === "deferred") return "unchanged";
    return await updates.applyEdits(scheduled, member, this.#explain).catch(reject);
  }

  /** Pulumi rejects a container that differs from its saved plan, but only when it gets to it. */
  #isAsPlanned({ id, container }: PlannedMember): boolean {
    if (this.#savedPlan === undefined) return true;
    const planned = plannedLabel(this.#savedPlan, this.#input.nameOf(id), specLabel);
    return planned === specOf(container) || planned === unknownString;
  }

  async #warnOfKill(name: string): Promise<void> {
    const previous = this.#input.generations.container(name);
    const warning = previous && (await findKillOfReplaced(previous).catch(ignoreEngineError));
    if (warning !== undefined) void pulumi.log.warn(warning);
  }

  async #mayStop({ name, inTurnOf = name }: StopRequest, { members }: Schedule): Promise<boolean> {
    // Pulumi is replacing the network, which stops all members at once. None could take over.
    if (!this.#hasBase) return true;
    const scheduled = members.find((member) => member.name === name);
    if (scheduled === undefined || (await this.#prepareStop(scheduled))) return true;
    this.slotOf(inTurnOf).abandon();
    // Pulumi would do nothing else meanwhile, and so has no other member half replaced.
    if (pulumiCommand().isSequential) this.#stopRequests.refuseWaiting();
    return false;
  }

  /** Runs a member's `preStopCommand` at most once. */
  #prepareStop(scheduled: ScheduledMember): Promise<boolean> {
    const { name } = scheduled;
    const run = async () => {
      try {
        const hasRun = await explainingWait(
          runPreStopCommand(this.#input, scheduled, this.#members.get(name)!),
          () => [[name, "its preStopCommand is running"]],
          this.#explain,
        );
        if (hasRun) inform(describePreStop(name));
        return true;
      } catch (error) {
        this.#errors.add((error as Error).message);
        return false;
      }
    };
    if (!this.#preparedStops.has(name)) this.#preparedStops.set(name, run());
    return this.#preparedStops.get(name)!;
  }

  /** A failure fails the `up` at its end, since the member runs. The next `up` finds it as drift. */
  async #limitProcesses({ name, group, engine, container }: PlannedMember): Promise<void> {
    const { agents, engines } = this.#input;
    if (container.workload || (group === "host" && agents.isHostProcess)) return;
    await limitProcesses(engineNamed(engines, engine), name).catch((error: unknown) =>
      this.#errors.add((error as Error).message),
    );
  }

  async #runTask(name: string): Promise<boolean> {
    try {
      await this.slotOf(name).open();
      return true;
    } catch (error) {
      this.#errors.add(describeTaskError(error));
      return false;
    }
  }
}

function inform(message: string | undefined): void {
  if (message !== undefined) void pulumi.log.info(message);
}
