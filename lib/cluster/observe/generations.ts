import {
  runningAgentContainers,
  type FoundContainer,
  type FoundLabels,
} from "../../docker/found.ts";
import { plannedLabel } from "../../docker/images/savedPlan.ts";
import { generationLabel, specLabel } from "../../naming/labels.ts";
import { containerType } from "../../naming/resourceTypes.ts";
import { sealedGeneration } from "../../serf/keyring.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import type { Edit } from "../containers/edits.ts";
import { compareMembers, findUnexpectedMembers } from "../membership/compare.ts";
import type { Secrets } from "../configuration/configurations.ts";
import type { RecordedState } from "../state/recorded.ts";
import { agentDrift, driftedFiles, hasSecrets, type ObservedCluster } from "./observedCluster.ts";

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
  readonly #found: Partial<ObservedCluster>;
  readonly #planned: ReadonlyMap<string, string>;

  /**
   * @param found default: the engine was not inspected, and only the state counts.
   * @param planned the {@link plannedGenerations} of the plan that this run applies. Default: none.
   */
  constructor(
    recorded: RecordedState,
    found?: ObservedCluster,
    planned: ReadonlyMap<string, string> = new Map(),
  ) {
    this.recorded = recorded;
    this.#found = found ?? {};
    this.#planned = planned;
  }

  /** Whether the engine was not inspected. */
  get isOffline(): boolean {
    return this.#found.inventory === undefined;
  }

  ofContainer(name: string): string {
    const planned = this.#planned.get(name);
    if (planned !== undefined) return planned;
    const isIntact = recreationReasons(this.#found.drifted?.get(name)).length === 0;
    const found = isIntact ? this.#running(name) : undefined;
    return this.next(this.recorded.containers.get(name), labelledGeneration(found));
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
    return found.labels[specLabel] !== spec || labelledGeneration(found) !== this.ofContainer(name);
  }

  /** Whether a member runs, but its agent has not answered. */
  isSilent(name: string): boolean {
    return this.#found.drifted?.get(name)?.includes(agentDrift.silent) ?? false;
  }

  /** Whether a member has reported, before the planning, all that the settings declare for it. */
  hasReportedSettings(name: string): boolean {
    return this.#found.asDeclared?.includes(name) ?? false;
  }

  get ofNeighbourTable(): string {
    return this.next(this.recorded.neighbourTable, this.#found.table);
  }

  /** Whether a member's process limit has drifted, which an `up` sets again while the container runs. */
  lacksProcessLimit(name: string): boolean {
    const edits = this.#found.drifted?.get(name) ?? [];
    return recreationReasons(edits).length < edits.length;
  }

  get ofFormation(): string {
    const { hasFormed = true, differences = [] } = this.#found;
    const isIntact = hasFormed && differences.length === 0;
    return this.keepIfIntact(this.recorded.formation?.generation, isIntact);
  }

  get ofHostProcess(): string {
    const { host } = this.#found;
    const found = host?.drift.length === 0 ? host.generation : undefined;
    return this.next(this.recorded.hostProcess, found);
  }

  /**
   * The generation of the shared configurations, keys and membership. Members that will be recreated need not be alive.
   *
   * @param replaced the names of the running members that are replaced. Default: none.
   */
  ofCluster(
    expected: readonly ExpectedMember[],
    secrets: Secrets,
    replaced: readonly string[] = [],
  ): string {
    const { cluster, declared, tags } = this.recorded;
    const { host, inventory, members, files } = this.#found;
    // No other resource would show that there is something to repair.
    const lacksLimit = expected.some(({ name }) => this.lacksProcessLimit(name));
    if (!members || !files || !hasSecrets(this.#found, secrets) || lacksLimit)
      return this.keepIfIntact(cluster, false);
    const isCurrent = (name: string) =>
      name === host?.name
        ? host.generation === this.ofHostProcess
        : labelledGeneration(this.#running(name)) === this.ofContainer(name);
    const stays = (name: string) => isCurrent(name) && !replaced.includes(name);
    const isMemberBehind = this.#found.differences?.some(({ member }) => stays(member));
    if (isMemberBehind || driftedFiles(declared, files).length > 0)
      return this.keepIfIntact(cluster, false);
    // If only the desired tags differ, nothing is wrong with the cluster.
    const tagged = expected
      .filter(({ name }) => stays(name))
      .map((member) => ({ ...member, tags: tags.get(member.name) ?? member.tags }));
    const differences = compareMembers(tagged, members).filter(
      ({ problem }) => problem !== "unexpected",
    );
    // Members that were removed from the configuration leave in this deployment, so they are not unexpected.
    const known = [...expected, ...runningAgentContainers(inventory?.containers ?? [])];
    const isIntact = differences.length + findUnexpectedMembers(members, known).length === 0;
    return this.next(cluster, isIntact ? sealedGeneration(files) : undefined);
  }

  ofNetwork(name: string): string {
    const found = this.#found.inventory?.networks.find((network) => network.name === name);
    return this.next(this.recorded.networks.get(name), labelledGeneration(found));
  }

  /**
   * The ID of a network that Swarm services use but that is missing from the state. `pulumi refresh` drops resources
   * that it cannot read, and a second network cannot have the same name.
   */
  lostNetwork(name: string): string | undefined {
    const { networks, ids } = this.recorded;
    if (networks.has(name)) return undefined;
    return this.#found.inventory?.networks.find(
      (network) => network.name === name && ids.has(network.id),
    )?.id;
  }

  ofImage(name: string): string {
    const found = this.#found.inventory?.images.find(({ names }) => names.includes(name));
    return this.next(this.recorded.images.get(name), labelledGeneration(found));
  }

  /** Undefined for a volume without a generation, which was not created by this project and is used as it is. */
  ofVolume(name: string): string | undefined {
    const recorded = this.recorded.volumes.get(name);
    if (this.isOffline) return recorded === "" ? undefined : (recorded ?? firstGeneration);
    if (this.#found.inventory?.foreign.volumes.includes(name)) return undefined;
    const found = this.#found.inventory?.volumes.find((volume) => volume.name === name);
    // An app's volume for a folder of its image has none, and cannot get one when the settings come to name it.
    if (found && recorded === "" && labelledGeneration(found) === undefined) return undefined;
    // A volume left by an earlier stack keeps its label, whatever generation is declared.
    if (recorded === undefined)
      return found === undefined ? firstGeneration : labelledGeneration(found);
    return this.next(recorded, labelledGeneration(found));
  }

  /** The container with this name, whether it runs or not. */
  container(name: string): FoundContainer | undefined {
    return this.#found.inventory?.containers.find((container) => container.name === name);
  }

  #running(name: string): FoundContainer | undefined {
    const found = this.container(name);
    return found?.isRunning ? found : undefined;
  }

  /** The recorded generation if the object is intact, else the next one. */
  keepIfIntact(recorded: string | undefined, isIntact: boolean): string {
    return this.next(recorded, isIntact ? recorded : undefined);
  }

  /** @param found the object's generation, if the object exists and has not drifted. */
  next(recorded: string | undefined, found: string | undefined): string {
    if (recorded === undefined) return firstGeneration;
    if (this.isOffline || found === recorded) return recorded || firstGeneration;
    return String(Number(recorded) + 1);
  }
}

/**
 * The generations of the containers that a saved plan replaces, by name. A workload that crashes every minute may be up
 * when the plan of its fix is saved, and down when that is applied. The plan replaces it either way, so its generation holds.
 */
export function plannedGenerations(
  plan: unknown,
  { resources }: RecordedState,
): Map<string, string> {
  const containers = resources.filter(({ type }) => type === containerType);
  return new Map(
    containers.flatMap(({ name, outputs }) => {
      const generation = String(plannedLabel(plan, name, generationLabel));
      return /^\d+$/.test(generation) ? [[String(outputs["name"]), generation] as const] : [];
    }),
  );
}

/** The differences that only recreating the container can undo. */
export function recreationReasons(edits: readonly Edit[] = []): Edit[] {
  return edits.filter(({ what }) => what !== "processes");
}

/** The generation of an object that is created for the first time. */
const firstGeneration = "1";

export function labelledGeneration(
  found: { readonly labels: FoundLabels } | undefined,
): string | undefined {
  return found?.labels[generationLabel];
}
