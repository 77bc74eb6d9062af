import { AppVolumes } from "../../apps/appVolumes.ts";
import type { Mount } from "../../apps/dataGuard.ts";
import { newerRecord } from "../../apps/releaseRecord.ts";
import { type AppImage, previousVersion, rollbackVariable } from "../../apps/versions.ts";
import { sealedGeneration } from "../../serf/keyring.ts";
import {
  engineLabel,
  generationLabel,
  jobRole,
  memberLabel,
  roleLabel,
  specLabel,
} from "../../naming/labels.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import type { Edit } from "../containers/edits.ts";
import { agentsThatRun, type FoundContainer, type FoundLabels } from "../../docker/found.ts";
import type { Secrets } from "../membership/configurations.ts";
import { compareMembers, unexpectedAmong } from "../membership/compare.ts";
import type { RecordedState } from "../state/recorded.ts";
import { hasSecrets, type ObservedCluster } from "./observedCluster.ts";

/**
 * Decides what has to be recreated, by means of generations.
 *
 * A generation is a counter that is declared with a resource and stored in a label of the object on the engine. The
 * state holds the last declared generation. If the object is missing, edited or not running, it is declared with
 * the next generation; a preview then shows that it will be recreated, and the next `up` recreates it. If the
 * engine is not inspected, everything keeps its recorded generation. Generations depend only on the state and on
 * what was found on the engine: with a random value or a time, a saved plan could not be applied.
 *
 * One inspection of the engine replaces a refresh by Pulumi, which reads each resource separately and takes two
 * seconds for a network alone.
 */
export class Generations {
  readonly recorded: RecordedState;
  readonly appVolumes: AppVolumes;
  readonly #found: Partial<ObservedCluster>;

  /** @param found default: the engine was not inspected, and only the state counts. */
  constructor(recorded: RecordedState, found?: ObservedCluster) {
    this.recorded = recorded;
    this.#found = found ?? {};
    this.appVolumes = new AppVolumes(recorded.appVolumes.values(), found?.inventory);
  }

  /** Whether the engine was not inspected. */
  get isOffline(): boolean {
    return this.#found.inventory === undefined;
  }

  ofContainer(name: string): string {
    const isGood = recreationReasons(this.#found.drifted?.get(name)).length === 0;
    const found = isGood ? this.#running(name) : undefined;
    return this.#generation(this.recorded.containers.get(name), generationOf(found));
  }

  /** Of the app's container beside a member, which runs unless it is a job's. It has another name each time. */
  ofApp(member: string): string {
    const recorded = this.recorded.apps.get(member);
    const all = this.#found.inventory?.containers ?? [];
    // A release that failed leaves it stopped beside the former one, which goes on. Somebody may have removed it since.
    const isThere = all.some(({ id }) => id === recorded?.container);
    const goesOn = all.some(
      ({ labels, isRunning }) =>
        labels[memberLabel] === member &&
        (isRunning || labels[roleLabel] === jobRole) &&
        labels[generationLabel] === recorded?.generation,
    );
    return this.#kept(recorded?.generation, isThere && goesOn);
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
  ofRelease(group: string, members: readonly string[]): string {
    const { apps, releases } = this.recorded;
    const recorded = releases.get(group);
    const all = this.#found.inventory?.containers ?? [];
    const isReleased = members.some((one) =>
      all.some(({ id, isRunning }) => isRunning && id === apps.get(one)?.container),
    );
    const found = all.find(({ id }) => id === recorded?.container);
    return found === undefined
      ? this.#kept(recorded?.generation, isReleased)
      : this.#generation(recorded?.generation, generationOf(found));
  }

  /** The image that an app gets back when this is a rollback. */
  rollbackImage(group: string): AppImage | undefined {
    const isRollback = Boolean(process.env[rollbackVariable]);
    const { versions } = newerRecord(this.recorded.releaseRecord, this.#found.files);
    return isRollback ? previousVersion(versions)?.[group] : undefined;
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
      const isKept = !wanted.has(volume.name) && (this.isOffline || found !== undefined);
      return isKept ? [[resource, { ...volume, engine: found?.engine?.name }] as const] : [];
    });
  }

  /** Whether the container with this name is running; offline, whether it is recorded. */
  runs(name: string): boolean {
    if (this.isOffline) return this.recorded.containers.has(name);
    return this.#running(name) !== undefined;
  }

  /** Whether a running member has to be replaced, because its spec differs or its container has drifted. */
  isReplaced(name: string, spec: string): boolean {
    if (this.isOffline) return this.runs(name) && this.recorded.specs.get(name) !== spec;
    const found = this.#running(name);
    if (found === undefined) return false;
    return found.labels[specLabel] !== spec || generationOf(found) !== this.ofContainer(name);
  }

  get ofNeighbourTable(): string {
    return this.#generation(this.recorded.neighbourTable, this.#found.table);
  }

  /** The generation of the process limits, which can be changed while a container runs. */
  get ofProcessLimits(): string {
    const edits = [...(this.#found.drifted?.values() ?? [])].flat();
    const isGood = recreationReasons(edits).length === edits.length;
    return this.#kept(this.recorded.processLimits, isGood);
  }

  get ofFormation(): string {
    return this.#kept(this.recorded.formation?.generation, this.#found.hasFormed ?? true);
  }

  get ofHostProcess(): string {
    const { host } = this.#found;
    const found = host?.faults.length === 0 ? host.generation : undefined;
    return this.#generation(this.recorded.hostProcess, found);
  }

  /** Of the configurations, keys and membership that the members share. Those that will be recreated need not be alive. */
  ofCluster(expected: readonly ExpectedMember[], secrets: Secrets): string {
    const { cluster, tags } = this.recorded;
    const { host, inventory, members, files } = this.#found;
    if (!members || !files || !hasSecrets(this.#found, secrets)) return this.#kept(cluster, false);
    const isThere = ({ name }: ExpectedMember) =>
      name === host?.name
        ? host.generation === this.ofHostProcess
        : generationOf(this.#running(name)) === this.ofContainer(name);
    // If only the desired tags differ, nothing is wrong with the cluster.
    const tagged = expected
      .filter(isThere)
      .map((one) => ({ ...one, tags: tags.get(one.name) ?? one.tags }));
    const faults = compareMembers(tagged, members).filter(({ fault }) => fault !== "unexpected");
    // Members that were removed from the configuration leave in this deployment, so they are not unexpected.
    const known = [...expected, ...agentsThatRun(inventory?.containers ?? [])];
    const isIntact = faults.length + unexpectedAmong(members, known).length === 0;
    return this.#generation(cluster, isIntact ? sealedGeneration(files) : undefined);
  }

  ofNetwork(name: string): string {
    const found = this.#found.inventory?.networks.find((one) => one.name === name);
    return this.#generation(this.recorded.networks.get(name), generationOf(found));
  }

  /**
   * The ID of a network that a Swarm's services use, but which the state has lost. A refresh by Pulumi drops what it
   * cannot read, and no other network can have that name.
   */
  lostNetwork(name: string): string | undefined {
    const { networks, ids } = this.recorded;
    if (networks.has(name)) return undefined;
    return this.#found.inventory?.networks.find((one) => one.name === name && ids.has(one.id))?.id;
  }

  ofImage(name: string): string {
    const found = this.#found.inventory?.images.find(({ names }) => names.includes(name));
    return this.#generation(this.recorded.images.get(name), generationOf(found));
  }

  /** Undefined for a volume without a generation, which was not created by this project and is used as it is. */
  ofVolume(name: string): string | undefined {
    const recorded = this.recorded.volumes.get(name);
    if (this.isOffline) return recorded === "" ? undefined : (recorded ?? first);
    if (this.#found.inventory?.foreign.volumes.includes(name)) return undefined;
    const found = this.#found.inventory?.volumes.find((one) => one.name === name);
    // A volume left by an earlier stack keeps its label, whatever generation is declared.
    if (recorded === undefined) return found === undefined ? first : generationOf(found);
    return this.#generation(recorded, generationOf(found));
  }

  #running(name: string): FoundContainer | undefined {
    const found = this.#found.inventory?.containers.find((one) => one.name === name);
    return found?.isRunning ? found : undefined;
  }

  #kept(recorded: string | undefined, isGood: boolean): string {
    return this.#generation(recorded, isGood ? recorded : undefined);
  }

  /** @param found that of the object if it exists and has no fault. */
  #generation(recorded: string | undefined, found: string | undefined): string {
    if (recorded === undefined) return first;
    if (this.isOffline || found === recorded) return recorded || first;
    return String(Number(recorded) + 1);
  }
}

/** The differences that only recreating the container can undo. */
export function recreationReasons(edits: readonly Edit[] = []): Edit[] {
  return edits.filter(({ what }) => what !== "processes");
}

/** The generation of an object that is created for the first time. */
const first = "1";

function generationOf(found: { readonly labels: FoundLabels } | undefined): string | undefined {
  return found?.labels[generationLabel];
}
