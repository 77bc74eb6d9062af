import { dataAmong, type Mount } from "../../docker/mounts.ts";
import { listIn, type Outputs } from "../../naming/resourceTypes.ts";
import type { Program } from "../../settings/program/program.ts";
import type { AgentMount } from "./description.ts";

/** A volume that the settings of a user's container name. */
export interface DeclaredMount extends Mount {
  /** Its key in the setting. */
  readonly key: string;
  /** The name of its resource. */
  readonly resource: string;
}

/**
 * The volumes that the containers of one app instance, or of one member with a workload, use one after the other. Their
 * names are the same for both, so that a group can change from one to the other.
 *
 * @param id the name of the member's resource.
 */
export function ownMounts(
  prefix: string,
  id: string,
  { volumes }: Pick<Program, "volumes">,
): DeclaredMount[] {
  return Object.entries(volumes).map(([key, path]) => {
    return { key, path, name: `${prefix}-${id}-${key}`, resource: `${id}-${key}` };
  });
}

/** Sorted, so that their order in the settings replaces no member. */
export function workloadMounts(
  prefix: string,
  id: string,
  workload: Pick<Program, "volumes">,
): AgentMount[] {
  return ownMounts(prefix, id, workload)
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ name, path }) => ({ volume: name, path, isReadOnly: false }));
}

/** The names of the volumes in a container's outputs, by their paths in it. */
export function recordedVolumes({ volumes }: Outputs): ReadonlyMap<string, string> {
  const list = listIn(volumes) as { containerPath: string; volumeName?: string | null }[];
  return new Map(list.map(({ containerPath, volumeName }) => [containerPath, volumeName ?? ""]));
}

type RecordedMount = { type: string; source: string; target: string; readOnly?: boolean };

/** {@link dataAmong} the mounts in the inputs or outputs of a container, as far as they are known. */
export function recordedData(container: Outputs): Mount[] {
  const mounts = listIn(container["mounts"]) as RecordedMount[];
  return dataAmong([
    ...[...recordedVolumes(container)].map(([path, name]) => ({ path, name })),
    ...mounts
      .filter(({ type }) => type === "bind")
      .map(({ source, target, readOnly = false }) => ({
        path: target,
        name: source,
        isReadOnly: readOnly,
      })),
  ]);
}

/** What the preparation of a member or an app has in its input only for a later `up` to read. */
export interface PreparationRecord {
  /** Default: the stack has only one. */
  readonly engineName?: string;
  /** The entries of `detachedVolumes` for deleted volumes, after the prefixes of their instances. Default: none. */
  readonly spentEntries?: readonly string[];
}
