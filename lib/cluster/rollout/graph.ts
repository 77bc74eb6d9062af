/** What a change consists of, and what waits for what. */
import { budgetOf, type MaxUnavailable, quarterOf } from "../../settings/maxUnavailable.ts";

export interface GraphMember {
  readonly name: string;
  /** Whether it has neither a container nor a process yet. Default: false. */
  readonly isNew?: boolean;
  /** Whether the state lacks it too, so that nobody misses it. Default: false. */
  readonly isAdded?: boolean;
  /** Whether it has a pending change, for which an `up` without `--target` or `--exclude` replaces it. A transform may replace others too. Default: false. */
  readonly isExpected?: boolean;
  /** Whether `--target` or `--exclude` certainly leaves it out. Pulumi may leave out others too. Default: false. */
  readonly isSkipped?: boolean;
  /** Whether it runs, and has reported other events, templates or settings than are declared. Default: false. */
  readonly isBehind?: boolean;
  /** Whether it has another payload than the rest of its group. Default: false. */
  readonly isCanary?: boolean;
  /** Whether any volumes that its workload gets are empty, and it does not wait for peers. It must not exit then. Default: false. */
  readonly startsEmpty?: boolean;
  /** Whether its workload has that setting. Default: false. */
  readonly hasPreStopCommand?: boolean;
  /** When its container was created, by its engine's clock. Default: it has none. */
  readonly createdAt?: number | undefined;
  /** Whether it was paused before this `up`, which repairs that. Default: false. */
  readonly wasPaused?: boolean;
  /** Whether its container was not running before this `up`. Default: false. */
  readonly wasStopped?: boolean;
  /**
   * For a member without a container: the running containers that have its host ports, and are stopped before it is
   * created. It then needs a permit like a member that is replaced. Default: none.
   */
  readonly displaces?: readonly string[];
}

/** A member that is removed for good, by a lower `count` or with its group. */
export interface LeavingMember {
  readonly name: string;
  readonly group: string;
  readonly hasData: boolean;
  /** The groups that it was started after, directly or through others. Default: none. */
  readonly after?: readonly string[];
  /** Whether only the state still has it. Default: false. */
  readonly isGone?: boolean;
  /** Default: its workload has neither command. */
  readonly handover?: Handover | undefined;
}

export interface Handover {
  /** The `leaveCommand`, which may be empty. */
  readonly command: readonly string[];
  /** Default: there is none. */
  readonly preStopCommand?: readonly string[];
  /** Seconds for each command, and for the rest of the group to be ready again. */
  readonly timeout: number;
  readonly minUptime: number;
}

/** The setting that a message names for a handover. */
export function settingOf({ command }: Handover): string {
  return command.length > 0 ? "leaveCommand" : "preStopCommand";
}

export interface GraphGroup {
  readonly name: string;
  readonly members: readonly GraphMember[];
  readonly hasWorkload: boolean;
  /** Whether its members have a handler for a declared event. Default: false. */
  readonly hasEvents?: boolean;
  /** Whether its workload has data. Default: false. */
  readonly hasData?: boolean;
  /** Whether it has one permit, whatever `maxUnavailable` allows: it has data or a `preStopCommand`, its members stand in for each other, or one does not answer. */
  readonly isSerial: boolean;
  /** The groups and tasks that must be complete before any of its members is created or replaced. */
  readonly after: readonly string[];
  /** Lower stages get their permits first, and a step has members of one stage only. */
  readonly stage: number;
  /** Seconds until a member must be up. */
  readonly timeout: number;
  /** Seconds for which a workload must pass its checks to be ready. Default: 0. */
  readonly minUptime?: number;
  /** Whether the expected members return to a version that another member had before them. Default: false. */
  readonly isReverted?: boolean;
  /** Whether its events and templates are those with which an `up` has last succeeded. Default: false. */
  readonly hasProvenEdits?: boolean;
}

/** Resources that may fail, such as a release. Pulumi then stops wherever it is, even between deleting and creating a member. */
export interface GraphTask {
  readonly name: string;
  /** The apps that it starts, by the names that `after` has for them. Default: none. */
  readonly starts?: readonly string[];
  /** Whether one of those has a container that is down. Default: false. */
  readonly isRepair?: boolean;
  readonly after: readonly string[];
}

/** Plain JSON, so that the program can pass it to a review. */
export interface Graph {
  readonly maxUnavailable: MaxUnavailable;
  readonly groups: readonly GraphGroup[];
  readonly tasks: readonly GraphTask[];
  /** The steps in which members leave when all else has succeeded. Default: none leave. */
  readonly leaving?: readonly (readonly LeavingMember[])[];
}

/** How many members of a group may be down at once. */
export function permitsOf(
  { members, hasWorkload, hasEvents = false, isSerial }: Omit<GraphGroup, "stage">,
  maxUnavailable: MaxUnavailable,
): number {
  if (isSerial) return 1;
  // A single member has nobody to wait for.
  const rolls = maxUnavailable === "auto" && (hasWorkload || hasEvents) && members.length > 1;
  return rolls ? quarterOf(members.length) : budgetOf(maxUnavailable);
}

interface StagedGroup {
  readonly name: string;
  readonly hasWorkload: boolean;
}

/**
 * The joiners and the seed come first, since apps need them, and a workload may need an app. Then the host agents follow,
 * and each group with a workload by itself.
 *
 * @param hasSeveralHosts an engine must keep a container on the network, so its joiners go by themselves; see `EngineHosts`.
 */
export function inStages<Group extends StagedGroup>(
  groups: readonly Group[],
  hasSeveralHosts: boolean,
): (Group & Pick<GraphGroup, "stage">)[] {
  const named = (wanted: string) => groups.filter(({ name }) => name === wanted);
  const [seed, hosts] = [named("seed"), named("host")];
  const workloads = groups.filter(({ hasWorkload }) => hasWorkload);
  const joiners = groups.filter((group) => ![...seed, ...hosts, ...workloads].includes(group));
  const plain = hasSeveralHosts ? [joiners, [...hosts, ...seed]] : [[...joiners, ...seed], hosts];
  const stages = [...plain, ...workloads.map((group) => [group])];
  return stages.flatMap((together, stage) => together.map((group) => ({ ...group, stage })));
}

/** Everything that these groups and tasks wait for, and themselves. */
export function withUpstream(graph: Graph, names: readonly string[]): Set<string> {
  const found = new Set(names);
  const nodes: readonly GraphTask[] = [...graph.groups, ...graph.tasks];
  for (const wanted of found) {
    const node = nodes.find(({ name, starts }) => name === wanted || starts?.includes(wanted));
    for (const name of node?.after ?? []) found.add(name);
  }
  return found;
}
