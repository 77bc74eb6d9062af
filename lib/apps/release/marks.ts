/**
 * Which containers of apps are released: they have passed their health check, and a release has switched to them.
 *
 * Each Docker engine has these marks in a file of the configuration volume, which members can only read. No property of
 * a container can hold them: a refresh would record it, and the provider would set it back.
 */
import type { Engine } from "../../docker/engine.ts";
import { appRole, groupLabel, type Labels, memberLabel, roleLabel } from "../../naming/labels.ts";
import { readConfigVolume, writeAgentFiles } from "../../cluster/containers/configVolume.ts";
import { type FoundContainer, isOn } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { parseJson } from "../../system/json.ts";
import { agentOfEachEngine } from "./record.ts";

/** Whether a container is released, by its ID. */
export type ReleaseMarks = ReadonlyMap<string, boolean>;

/** Without `.json`, which the configuration of a group with this name would have. */
const marksFile = "released-containers";

/** Docker's timestamp for an event that has not happened. */
const never = "0001-01-01T00:00:00Z";

/** @param containers all containers of a state, on any number of engines. The result has only app containers. */
export async function readMarks(containers: readonly FoundContainer[]): Promise<ReleaseMarks> {
  const reads = agentsBesideApps(containers).map(({ id, engine }) => readConfigVolume(engine, id));
  const volumes = await Promise.all(reads);
  const stored = new Map(volumes.flatMap((files) => [...parseMarks(files.get(marksFile))]));
  const markOf = async ({ id, engine }: FoundContainer) =>
    [id, stored.get(id) ?? (await isReleasedWithoutMark(engine, id))] as const;
  return new Map(await Promise.all(containers.filter(isInstance).map(markOf)));
}

/** @param containers as for {@link readMarks}. */
export async function writeMarks(
  containers: readonly FoundContainer[],
  marks: ReleaseMarks,
  labels: Labels,
): Promise<void> {
  const writes = agentsBesideApps(containers).map(({ id: agent, engine }) => {
    const instances = containers.filter(isInstance).filter(isOn(engine));
    const own = Object.fromEntries(instances.map(({ id }) => [id, marks.get(id)]));
    return writeAgentFiles(engine, agent, [[marksFile, JSON.stringify(own)]], labels);
  });
  await Promise.all(writes);
}

/** The names of the groups whose release has not succeeded. */
export interface OpenReleases {
  /** Their release is in progress or was killed: a container runs unreleased, or beside its successor. */
  readonly unfinished: readonly string[];
  /** They have containers, of which no release has accepted any. */
  readonly unreleased: readonly string[];
  /** They still run the previous version, beside a newer container that is stopped. */
  readonly rejected: readonly string[];
}

/** @param marks as {@link readMarks} returns them for these containers. */
export function openReleases(
  containers: readonly FoundContainer[],
  marks: ReleaseMarks,
): OpenReleases {
  const instances = containers.filter(({ id }) => marks.has(id));
  const groupsWhere = (holds: (instance: FoundContainer) => boolean) =>
    [...new Set(instances.filter(holds).map(({ labels }) => labels[groupLabel]!))].sort();
  const runningBeside = ({ id, labels }: FoundContainer) =>
    instances.filter(
      (other) =>
        other.isRunning && other.id !== id && other.labels[memberLabel] === labels[memberLabel],
    );
  const released = groupsWhere(({ id }) => marks.get(id)!);
  const unfinished = groupsWhere(
    (instance) =>
      instance.isRunning && (!marks.get(instance.id) || runningBeside(instance).length > 0),
  );
  const rejected = groupsWhere(
    (instance) =>
      !marks.get(instance.id) &&
      runningBeside(instance).some(({ created = 0 }) => created < (instance.created ?? 0)),
  );
  return {
    unfinished,
    unreleased: groupsWhere(({ labels }) => !released.includes(labels[groupLabel]!)),
    rejected: rejected.filter((group) => !unfinished.includes(group)),
  };
}

/** A file that is missing or damaged has no marks. */
export function parseMarks(text = ""): ReleaseMarks {
  const entries = Object.entries((parseJson(text) ?? {}) as Readonly<Record<string, unknown>>);
  return new Map(
    entries.filter((entry): entry is [string, boolean] => typeof entry[1] === "boolean"),
  );
}

/** For new containers, and for those of a state without marks, where only a released one has that restart policy. */
async function isReleasedWithoutMark(engine: Engine, container: string): Promise<boolean> {
  const { State, HostConfig } = await inspect(engine, container);
  return State.StartedAt !== never && HostConfig.RestartPolicy.Name === "always";
}

function isInstance({ labels }: FoundContainer): boolean {
  return labels[roleLabel] === appRole;
}

/** An agent on each engine that has app containers. It mounts the configuration volume. */
function agentsBesideApps(containers: readonly FoundContainer[]): FoundContainer[] {
  const instances = containers.filter(isInstance);
  return agentOfEachEngine(containers).filter(({ engine }) => instances.some(isOn(engine)));
}
