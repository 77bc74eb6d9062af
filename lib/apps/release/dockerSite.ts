/** The Docker implementation of {@link Site}: a stack's app containers and the routing to them. */
import { isDeepStrictEqual } from "node:util";
import { stopAndReportKill } from "../../cluster/containers/kills.ts";
import { setRestartPolicy } from "../../docker/containerChanges.ts";
import { agentsAmong, type FoundContainer, isOn } from "../../docker/found.ts";
import { printNote } from "../../output/printable.ts";
import { mapParallel, serializeByKey } from "../../system/run.ts";
import { groupLabel, memberLabel, stopFirstLabel } from "../../naming/labels.ts";
import { switchTraffic } from "./balancing.ts";
import { CandidateChecks } from "./candidateChecks.ts";
import { drain, whyDraining } from "./drain.ts";
import { explainingWait } from "../../output/waits.ts";
import { retiredProxies, routeTo } from "../groupProxy.ts";
import { type CheckedInstance, checkedInstances } from "../health.ts";
import { installHealthAgent } from "../healthAgent.ts";
import { heedsAgent } from "../healthCommand.ts";
import {
  dnsName,
  instanceIn,
  type InstanceState,
  instanceState,
  startAppContainer,
} from "../instances.ts";
import { runMigration } from "./migration.ts";
import { groupsLeftAlone } from "./otherApps.ts";
import { linkOwnNames } from "./ownNames.ts";
import type { AppRelease, ProxyContainer, ReleaseInput } from "./input.ts";
import { readMarks, type ReleaseMarks, writeMarks } from "./marks.ts";
import type { Checks } from "./record.ts";
import type { AppContainer, Refusal, Site } from "./site.ts";
import { findUnhealthy } from "../siteHealth.ts";
import { installStagedFiles, restoreReplacedFiles } from "../volumeFiles.ts";
import { stopsFirst } from "../stopFirst.ts";

export interface DockerSiteArgs {
  readonly input: ReleaseInput;
  /** All containers of the stack's state, including those on engines that are being removed. */
  readonly containers: readonly FoundContainer[];
  /**
   * The health checks that the released instances have passed. If undefined, those instances are not checked again,
   * since an unhealthy instance must not block the release that fixes it.
   */
  readonly passedChecks: Checks | undefined;
  readonly record: Site["record"];
}

/** A container of an app as it was when the release began. */
interface FoundInstance extends FoundContainer {
  readonly group: string;
  readonly isReleased: boolean;
  readonly details: InstanceState;
}

/** How many containers get a new restart policy at once. */
const parallelUpdates = 8;

/** Health check timeout in seconds for the previous instance of a removed app. */
const defaultStartTimeout = 60;

export class DockerSite implements Site {
  readonly #args: DockerSiteArgs;
  readonly #apps: ReadonlyMap<string, AppRelease>;
  /** Keyed by container ID, like the next two maps. */
  readonly #declared: ReadonlyMap<string, CheckedInstance>;
  readonly #found = new Map<string, FoundInstance>();
  readonly #restartsAlways = new Map<string, boolean>();
  /** The groups whose instances stop first. With `auto`, the image of the old one or of the new one may decide that. */
  readonly #stopping = new Set<string>();
  /** The containers that have passed their declared health check. */
  readonly #passed = new Set<string>();
  readonly #checks = new CandidateChecks();
  /** The last route of each group. */
  readonly #routes = new Map<string, unknown>();
  /** Apps advance concurrently, but files and routes are written one after the other. */
  readonly #serializeByKey = serializeByKey();
  #initialMarks: ReleaseMarks = new Map();
  #marks: ReleaseMarks | undefined;
  #switchedAt = 0;
  #undoSwitch: Site["switchBack"] | undefined;

  constructor(args: DockerSiteArgs) {
    const { apps } = args.input;
    this.#args = args;
    this.#apps = new Map(apps.map((app) => [app.group, app]));
    this.#declared = new Map(
      apps.flatMap(checkedInstances).map((instance) => [instance.container, instance]),
    );
  }

  async containers(): Promise<AppContainer[]> {
    const { containers, input, passedChecks } = this.#args;
    const marks = (this.#initialMarks = await readMarks(containers));
    const others = groupsLeftAlone(input);
    const shared = input.apps.flatMap(({ sharedVolumes = [] }) => sharedVolumes);
    const instances = await Promise.all(
      containers
        .filter(({ id, labels }) => marks.has(id) && !others.has(labels[groupLabel]!))
        .map(async (found): Promise<FoundInstance> => {
          const details = await instanceState(found.engine, found.id, shared);
          const group = found.labels[groupLabel] ?? "";
          return { ...found, group, isReleased: marks.get(found.id)!, details };
        }),
    );
    for (const instance of instances) {
      this.#found.set(instance.id, instance);
      this.#restartsAlways.set(instance.id, instance.details.restartsAlways);
      const { group, engine, details } = instance;
      if (await stopsFirst(this.#apps.get(group)?.stopFirst, engine, details))
        this.#stopping.add(group);
    }
    return instances.map((instance) => {
      const { id: container, group, isReleased, details } = instance;
      const isOfReleasedApp = isReleased || Object.hasOwn(passedChecks ?? {}, group);
      const claims = this.#claimsOf(instance);
      return { ...details, container, group, isReleased, isOfReleasedApp, claims };
    });
  }

  /** With `stopFirst` an instance claims its member. A group that is added while another is removed may be a rename. */
  #claimsOf({ group, labels }: FoundInstance): string[] {
    const app = this.#apps.get(group);
    const renamed = "a renamed group";
    if (app === undefined) return labels[stopFirstLabel] === undefined ? [] : [renamed];
    if (!this.#stopping.has(group)) return [];
    const hasRun = [...this.#found.values()].some(
      (other) => other.group === group && other.isReleased,
    );
    return [labels[memberLabel]!, ...(hasRun ? [] : [renamed])];
  }

  async prepare(group: string): Promise<void> {
    const app = this.#apps.get(group)!;
    if (app.release) await runMigration(app.release, app, this.#args.input);
  }

  async start(id: string, replaced: readonly string[] = []): Promise<void> {
    const { group, isReleased, details, engine } = this.#found.get(id)!;
    const hasVolumes = details.volumes.length > 0 || this.#apps.get(group)?.sharedVolumes;
    if (hasVolumes && !isReleased && !this.#passed.has(id)) {
      // One container at a time, since groups may share a volume.
      const { labels } = this.#args.input;
      await this.#serializeByKey(installStagedFiles, () => installStagedFiles(engine, id, labels));
    }
    if (!isReleased && details.healthCommand?.hasAgent) {
      const proxy = this.#proxiesOf(group).find((found) => found.engine.name === engine.name)!;
      await installHealthAgent(engine, id, proxy.container);
    }
    if (!isReleased) {
      // The balancers know a container by its own name if its app did not stop first when it was released.
      const inherited = replaced.filter((other) => this.#found.get(other)!.group === group);
      const names = [group, ...(this.#apps.get(group)?.aliases ?? [])];
      await linkOwnNames(engine, id, names, inherited.map(dnsName));
    }
    await startAppContainer(engine, id, `groups.${group}.app`);
  }

  async stop(id: string): Promise<void> {
    // Use the container's own timeout: the setting may have changed, or the app may have been removed.
    const found = this.#found.get(id)!;
    await stopAndReportKill(found, found.details.stopTimeout);
  }

  async restoreFiles(candidates: readonly string[]): Promise<void> {
    const { containers, input } = this.#args;
    const newestFirst = [...this.#found.values()].sort(
      (a, b) => b.details.createdAt - a.details.createdAt,
    );
    // Candidates older than a released container are superseded, and so are their backups.
    const settled = new Set<string>();
    for (const { id, group, engine } of newestFirst) {
      if (!candidates.includes(id)) settled.add(group);
      if (settled.has(group) || !agentsAmong(containers).some(isOn(engine))) continue;
      await restoreReplacedFiles(engine, id, input.labels);
    }
  }

  setReleased(released: readonly string[]): Promise<void> {
    const all = [...this.#found.keys()];
    const marks = new Map(this.#initialMarks);
    for (const id of all) marks.set(id, released.includes(id));
    const others = all.filter((id) => !marks.get(id));
    return this.#serializeByKey(this, async () => {
      // In this order Docker never restarts a container that is not marked as released, wherever this process is
      // killed.
      await this.#setRestartPolicy(others, false);
      if (!isDeepStrictEqual(marks, this.#marks)) {
        await writeMarks(this.#args.containers, marks, this.#args.input.labels);
      }
      this.#marks = marks;
      await this.#setRestartPolicy(released, true);
    });
  }

  async #setRestartPolicy(ids: readonly string[], restartsAlways: boolean): Promise<void> {
    const policy = restartsAlways ? "always" : "no";
    const differing = ids.filter((id) => this.#restartsAlways.get(id) !== restartsAlways);
    await mapParallel(differing, parallelUpdates, async (id) => {
      await setRestartPolicy(this.#found.get(id)!.engine, id, policy);
      this.#restartsAlways.set(id, restartsAlways);
    });
  }

  record(groups: readonly string[]): Promise<void> {
    return this.#serializeByKey(this, () => this.#args.record(groups));
  }

  async checkCandidates(id: string, signal: AbortSignal): Promise<Refusal | undefined> {
    const instance = this.#declared.get(id)!;
    const { isReleased, details } = this.#found.get(id)!;
    const { passedChecks } = this.#args;
    const isSameCheck =
      passedChecks === undefined ||
      isDeepStrictEqual(passedChecks[instance.group], instance.check ?? null);
    const isKnown = isSameCheck && isReleased && details.isRunning;
    const refusal = isKnown ? undefined : await this.#checks.awaitPass(instance, signal);
    if (refusal === undefined) this.#passed.add(id);
    return refusal;
  }

  recheck(id: string): Promise<Refusal | undefined> {
    return this.#checks.recheck(this.#declared.get(id)!);
  }

  awaitRetry(id: string, signal: AbortSignal): Promise<boolean> {
    return this.#checks.awaitRetry(this.#declared.get(id)!, signal);
  }

  watch(ids: readonly string[]): Promise<Refusal[]> {
    return this.#checks.watch(ids.map((id) => this.#declared.get(id)!));
  }

  findUnhealthy(ids: readonly string[]): Promise<string[]> {
    const instances = ids.map((id) => this.#asReleased(id));
    return findUnhealthy(instances, this.#args.input.balancing?.balancers);
  }

  /** An instance with the health check that it has passed, which the settings may no longer have. */
  #asReleased(id: string): CheckedInstance {
    if (this.#passed.has(id)) return this.#declared.get(id)!;
    const found = this.#found.get(id)!;
    const app = this.#apps.get(found.group);
    return {
      ...instanceIn(found),
      group: found.group,
      check: this.#args.passedChecks?.[found.group] ?? undefined,
      minUptime: app?.minUptime,
      startTimeout: app?.startTimeout ?? defaultStartTimeout,
    };
  }

  route(group: string, ids: readonly string[], standby: readonly string[]): Promise<void> {
    const routed = (id: string) => {
      const { check } = this.#asReleased(id);
      const hasAgent = heedsAgent(this.#found.get(id)!.details.healthCommand, check?.path);
      return { container: id, check, isStandby: standby.includes(id), hasAgent };
    };
    const instances = [...ids, ...standby].map(routed);
    return this.#serializeByKey(group, async () => {
      if (isDeepStrictEqual(instances, this.#routes.get(group))) return;
      this.#routes.delete(group);
      for (const { container, engine, alias } of this.#proxiesOf(group)) {
        const route = instances.length > 0 ? instances : this.#releasedUnder(alias).map(routed);
        await routeTo(engine, container, group, route);
      }
      this.#routes.set(group, instances);
    });
  }

  /** A renamed group may keep its previous name as an alias. Until it has an instance, that leads to the previous ones. */
  #releasedUnder(alias: string | undefined): string[] {
    const released = [...this.#found.values()].filter(({ isReleased }) => isReleased);
    return released.filter(({ group }) => group === alias).map(({ id }) => id);
  }

  /** The proxies that may forward to a group's instances. */
  #proxiesOf(group: string): ProxyContainer[] {
    const declared = this.#apps.get(group)?.proxies ?? [];
    const all = [...this.#apps.values()].flatMap(({ proxies = [] }) => proxies);
    const inherited = all.filter(({ alias }) => alias === group);
    return [...declared, ...inherited, ...retiredProxies(declared, this.#args.containers)];
  }

  async switchOver(): Promise<void> {
    const { balancing, apps, labels } = this.#args.input;
    if (balancing !== undefined) this.#undoSwitch = await switchTraffic(balancing, apps, labels);
    this.#switchedAt = Date.now();
  }

  async switchBack(isNeeded: Promise<boolean>): Promise<void> {
    await this.#undoSwitch?.(isNeeded);
    if (await isNeeded) this.#switchedAt = Date.now();
  }

  async drain(id: string): Promise<void> {
    const { group, engine, labels } = this.#found.get(id)!;
    const { address, stopTimeout } = await instanceState(engine, id);
    if (address === "") return;
    const member = labels[memberLabel]!;
    const drained = drain(address, stopTimeout, {
      balancers: this.#args.input.balancing?.balancers ?? [],
      proxies: this.#proxiesOf(group),
      switchedAt: this.#switchedAt,
    });
    const open = await explainingWait(drained, () => [[member, whyDraining]]);
    if (open === undefined) return;
    printNote(
      `groups.${group}.app.stopTimeout: after ${stopTimeout} s the outgoing container of ${member} is stopped ` +
        `with ${open}, whose requests may fail.`,
    );
  }
}
