import { Generations, labelledGeneration } from "../../cluster/observe/generations.ts";
import type { ObservedCluster } from "../../cluster/observe/observedCluster.ts";
import {
  engineLabel,
  generationLabel,
  jobRole,
  memberLabel,
  roleLabel,
} from "../../naming/labels.ts";
import { AppVolumes } from "../appVolumes.ts";
import type { Mount } from "../dataGuard.ts";
import type { RecordedApps } from "../recorded.ts";
import { newerRecord } from "../releaseRecord.ts";

/** Compares what the state records of the apps with what the engines have. */
export class AppState {
  readonly recorded: RecordedApps;
  readonly volumes: AppVolumes;
  readonly #generations: Generations;
  readonly #found: Partial<ObservedCluster>;

  /** @param found undefined if the engines were not inspected. */
  constructor(recorded: RecordedApps, generations: Generations, found?: ObservedCluster) {
    this.recorded = recorded;
    this.volumes = new AppVolumes(recorded.appVolumes.values(), found?.inventory);
    this.#generations = generations;
    this.#found = found ?? {};
  }

  /** Of the app's container beside a member, which runs unless it is a job's. It has another name each time. */
  instanceGeneration(member: string): string {
    const recorded = this.recorded.apps.get(member);
    const all = this.#found.inventory?.containers ?? [];
    // A release that failed leaves it stopped beside the former one, which goes on. Somebody may have removed it since.
    const isThere = all.some(({ id }) => id === recorded?.container);
    const isServing = all.some(
      ({ labels, isRunning }) =>
        labels[memberLabel] === member &&
        (isRunning || labels[roleLabel] === jobRole) &&
        labels[generationLabel] === recorded?.generation,
    );
    return this.#generations.keptIf(recorded?.generation, isThere && isServing);
  }

  /** Whether the state has a container for a member's app that a failed or interrupted `up` did not release. */
  awaitsRelease(member: string): boolean {
    const { apps, releasedContainers } = this.recorded;
    const recorded = apps.get(member);
    if (recorded === undefined || recorded.isStartedByPulumi) return false;
    if (recorded.labels.get(roleLabel) === jobRole) return false;
    if (releasedContainers.get(member) === recorded.container) return false;
    // A release may have completed after Pulumi was killed, without being recorded.
    const running = (this.#found.inventory?.containers ?? []).filter(
      ({ labels, isRunning }) => isRunning && labels[memberLabel] === member,
    );
    return running.length !== 1 || running[0]!.id !== recorded.container;
  }

  /** Of the container that runs the command `release` of an app. Once the app is released it has ended, and may be gone. */
  releaseCommandGeneration(group: string, members: readonly string[]): string {
    const { apps, releases } = this.recorded;
    const recorded = releases.get(group);
    const all = this.#found.inventory?.containers ?? [];
    const isReleased = members.some((one) =>
      all.some(({ id, isRunning }) => isRunning && id === apps.get(one)?.container),
    );
    const found = all.find(({ id }) => id === recorded?.container);
    return found === undefined
      ? this.#generations.keptIf(recorded?.generation, isReleased)
      : this.#generations.next(recorded?.generation, labelledGeneration(found));
  }

  /** The serial number of the last release that has changed the site without Pulumi's knowledge, as after a Ctrl-C. */
  get unrecordedRelease(): number | undefined {
    const { releaseRecord } = this.recorded;
    const latest = newerRecord(releaseRecord, this.#found.files);
    return latest === releaseRecord ? releaseRecord.unrecorded : latest.serial;
  }

  /** Where the container of a member's app that has last served has its data; undefined if there is none, or if that is not known. */
  releasedContainer(
    member: string,
  ): { readonly engine: string | undefined; readonly mounts: readonly Mount[] } | undefined {
    const mountsOf = (volumes: Iterable<readonly [string, string]>) =>
      [...volumes].map(([path, name]) => ({ path, name }));
    if (!this.awaitsRelease(member)) {
      const recorded = this.recorded.apps.get(member);
      return (
        recorded && { engine: recorded.labels.get(engineLabel), mounts: mountsOf(recorded.volumes) }
      );
    }
    // The state has a candidate in its place. The engine lists the newest container first.
    const all = this.#found.inventory?.containers ?? [];
    const found =
      all.findLast(({ labels, isRunning }) => isRunning && labels[memberLabel] === member) ??
      all.find(({ id }) => id === this.recorded.releasedContainers.get(member));
    return (
      found && { engine: found.engine?.name, mounts: mountsOf(Object.entries(found.volumes ?? {})) }
    );
  }

  /**
   * The volumes of instances that have been taken out, by the names of their resources. They stay in the state as long as
   * they are on the engine: only their user removes them.
   *
   * @param wanted the names of those that instances have.
   */
  keptVolumes(wanted: ReadonlySet<string>) {
    return [...this.recorded.appVolumes].flatMap(([resource, volume]) => {
      const found = this.#found.inventory?.volumes.find(({ name }) => name === volume.name);
      const isKept =
        !wanted.has(volume.name) && (this.#generations.isOffline || found !== undefined);
      return isKept ? [[resource, { ...volume, engine: found?.engine?.name }] as const] : [];
    });
  }
}
