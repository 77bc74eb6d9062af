/**
 * What the commands do differently for containers and for Swarm services. The state decides, not the settings, which may
 * have changed since. The program's `Topology` is separate, because loading Pulumi's SDK would slow down every command.
 */
import { recordedApps } from "../../lib/apps/recorded.ts";
import { type OpenReleases, openReleases, readMarks } from "../../lib/apps/release/marks.ts";
import { readRecordedState, type RecordedState } from "../../lib/cluster/state/recorded.ts";
import { ignoreEngineError } from "../../lib/docker/api.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { stackData } from "../stack/data.ts";
import type { Stack } from "../stack/state.ts";
import { type DriftObservation, inspectContainers, inspectServices } from "./inspect.ts";

export interface VolumeStatus {
  readonly group: string;
  readonly name: string;
  /** Its folder in the containers. */
  readonly path: string;
}

export interface DeployedTopology {
  /** Whether an `up` has completed. */
  readonly isComplete: boolean;
  /**
   * Compares the stack with its state. Members are compared only if it is complete.
   *
   * @param comparesKeys whether the gossip keys of members in containers are compared as well. Default: false.
   */
  inspect(comparesKeys?: boolean): Promise<DriftObservation>;
  /** Undefined if the containers do not answer. */
  readReleases(containers: readonly FoundContainer[]): Promise<OpenReleases | undefined>;
  /** The volumes that apps and workloads use; undefined if they cannot have any. */
  listVolumes(): Promise<VolumeStatus[] | undefined>;
}

export function topologyOf(target: Stack): DeployedTopology {
  const recorded = readRecordedState(target.resources);
  return recorded.hasServices ? services(target, recorded) : containers(target, recorded);
}

function containers(target: Stack, { declared }: RecordedState): DeployedTopology {
  return {
    isComplete: declared.expected !== undefined,
    inspect: (comparesKeys = false) => inspectContainers(target, declared, comparesKeys),
    async readReleases(found) {
      // A container that an `up` removes meanwhile is not an error.
      const marks = await readMarks(found).catch(ignoreEngineError);
      return marks && openReleases(found, marks);
    },
    async listVolumes() {
      const mounted = (await stackData(target)).filter(({ isMounted }) => isMounted);
      return mounted.map(({ group, name, path }) => ({ group, name, path: path! }));
    },
  };
}

function services({ engine }: Stack, { formation, resources }: RecordedState): DeployedTopology {
  return {
    isComplete: formation !== undefined,
    inspect: async () =>
      formation === undefined
        ? { expected: [], members: undefined, containers: [], views: [], balancers: [], faults: [] }
        : await inspectServices(engine, formation, recordedApps(resources).appServices),
    // Releases do not mark Swarm tasks.
    readReleases: () => Promise.resolve({ unfinished: [], unreleased: [], rejected: [] }),
    listVolumes: () => Promise.resolve(undefined),
  };
}
