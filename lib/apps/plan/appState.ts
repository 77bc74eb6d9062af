import type { LastContainer } from "../../cluster/data/stackData.ts";
import { Generations, labelledGeneration } from "../../cluster/observe/generations.ts";
import type { ObservedCluster } from "../../cluster/observe/observedCluster.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { hostPathOf, isHostFolder, isSameFolder } from "../../docker/mounts.ts";
import {
  engineLabel,
  generationLabel,
  jobRole,
  memberLabel,
  roleLabel,
} from "../../naming/labels.ts";
import type { RecordedApps } from "../recorded.ts";
import { newerRecord } from "../release/record.ts";

/** Compares what the state records of the apps with what the engines have. */
export class AppState {
  readonly #recorded: RecordedApps;
  readonly #generations: Generations;
  readonly #containers: readonly FoundContainer[];
  readonly #files: ObservedCluster["files"];

  /** @param found undefined if the engines were not inspected. */
  constructor(recorded: RecordedApps, generations: Generations, found?: ObservedCluster) {
    this.#recorded = recorded;
    this.#generations = generations;
    this.#containers = found?.inventory.containers ?? [];
    this.#files = found?.files;
  }

  /**
   * The generation of a member's app container, which must be running unless it is a job's. Each new container has a
   * different name.
   */
  instanceGeneration(member: string): string {
    const recorded = this.#recorded.apps.get(member);
    // A failed release leaves the new container stopped while the previous one keeps running. Somebody may have removed
    // the new container since.
    const exists = this.#containers.some(({ id }) => id === recorded?.container);
    const isServing = this.#containers.some(
      ({ labels, isRunning }) =>
        labels[memberLabel] === member &&
        (isRunning || labels[roleLabel] === jobRole) &&
        labels[generationLabel] === recorded?.generation,
    );
    return this.#generations.keepIfIntact(recorded?.generation, exists && isServing);
  }

  /** Whether the state has a container for a member's app that a failed or interrupted `up` did not release. */
  awaitsRelease(member: string): boolean {
    const { apps, releasedContainers } = this.#recorded;
    const recorded = apps.get(member);
    if (recorded === undefined || recorded.isStartedByPulumi) return false;
    if (recorded.labels.get(roleLabel) === jobRole) return false;
    if (releasedContainers.get(member) === recorded.container) return false;
    // A release may have completed after Pulumi was killed, without being recorded.
    const running = this.#containers.filter(
      ({ labels, isRunning }) => isRunning && labels[memberLabel] === member,
    );
    return running.length !== 1 || running[0]!.id !== recorded.container;
  }

  /**
   * The generation of the container for an app's `release` command. Once the app is released, that container has exited
   * and may have been removed.
   */
  releaseCommandGeneration(group: string, members: readonly string[]): string {
    const { apps, migrations } = this.#recorded;
    const recorded = migrations.get(group);
    const isReleased = members.some((member) =>
      this.#containers.some(({ id, isRunning }) => isRunning && id === apps.get(member)?.container),
    );
    const found = this.#containers.find(({ id }) => id === recorded?.container);
    return found === undefined
      ? this.#generations.keepIfIntact(recorded?.generation, isReleased)
      : this.#generations.next(recorded?.generation, labelledGeneration(found));
  }

  /** The serial number of the last release that has changed the site without Pulumi's knowledge, as after a Ctrl-C. */
  get unrecordedRelease(): number | undefined {
    const { releaseRecord } = this.#recorded;
    const latest = newerRecord(releaseRecord, this.#files);
    return latest === releaseRecord ? releaseRecord.unrecorded : latest.serial;
  }

  /** The engine and mounts of the container that last served a member's app; undefined if none or unknown. */
  releasedContainer(member: string): LastContainer | undefined {
    const recorded = this.#recorded.apps.get(member);
    if (recorded === undefined) return undefined;
    const hostFolders = recorded.data.filter(isHostFolder);
    if (!this.awaitsRelease(member)) {
      const mounts = [...recorded.volumes, ...hostFolders];
      return { engine: recorded.labels.get(engineLabel), mounts };
    }
    // The state has a candidate instead of the released container. Docker lists the newest container first.
    const found =
      this.#containers.findLast(
        ({ labels, isRunning }) => isRunning && labels[memberLabel] === member,
      ) ?? this.#containers.find(({ id }) => id === this.#recorded.releasedContainers.get(member));
    if (found === undefined) return undefined;
    // An engine may report another path than the settings had. The host folders that the candidate lacks were given up.
    const kept = hostFolders.filter(({ name }) =>
      found.data?.some((mount) => isSameFolder(hostPathOf(mount.name), hostPathOf(name))),
    );
    const volumes = Object.entries(found.volumes ?? {}).map(([path, name]) => ({ path, name }));
    return { engine: found.engine.name, mounts: [...volumes, ...kept] };
  }
}
