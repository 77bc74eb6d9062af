/**
 * Which containers of apps are released: they have passed their health check, and a release has switched to them.
 *
 * Each Docker engine has these marks in a file of the configuration volume, which members can only read. No property of
 * a container can hold them: a refresh would record it, and the provider would set it back.
 */
import type { Engine } from "../../docker/engine.ts";
import { appRole, groupLabel, type Labels, memberLabel, roleLabel } from "../../naming/labels.ts";
import { readConfigVolume, writeAgentFiles } from "../../cluster/containers/configVolume.ts";
import { agentsAmong, type FoundContainer } from "../../docker/found.ts";
import { inspect } from "../../docker/inventory.ts";
import { parseJson } from "../../system/json.ts";

/** Whether a container is released, by its ID. */
export type ReleaseMarks = ReadonlyMap<string, boolean>;

/** Without `.json`, which the configuration of a group with this name would have. */
const marksFile = "released-containers";

/** Docker's timestamp for an event that has not happened. */
const never = "0001-01-01T00:00:00Z";

/** @param containers all containers of a state, on any number of engines. The result has only app containers. */
export async function readMarks(containers: readonly FoundContainer[]): Promise<ReleaseMarks> {
  const parts = await onTheirEngines(containers, async (engine, agent, instances) => {
    const files = agent && (await readConfigVolume(engine, agent.id));
    const stored = parseMarks(files?.get(marksFile));
    const markOf = async ({ id }: FoundContainer) =>
      [id, stored.get(id) ?? (await isReleasedWithoutMark(engine, id))] as const;
    return await Promise.all(instances.map(markOf));
  });
  return new Map(parts.flat());
}

/** @param containers as for {@link readMarks}. */
export async function writeMarks(
  containers: readonly FoundContainer[],
  marks: ReleaseMarks,
  labels: Labels,
): Promise<void> {
  await onTheirEngines(containers, async (engine, agent, instances) => {
    if (agent === undefined) return;
    const content = JSON.stringify(
      Object.fromEntries(instances.map(({ id }) => [id, marks.get(id)])),
    );
    await writeAgentFiles(engine, agent.id, [[marksFile, content]], labels);
  });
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

/** Runs `work` on each engine that has app containers, with an agent there that mounts the configuration volume. */
function onTheirEngines<T>(
  containers: readonly FoundContainer[],
  work: (
    engine: Engine,
    agent: FoundContainer | undefined,
    instances: readonly FoundContainer[],
  ) => Promise<T>,
): Promise<T[]> {
  const byEngine = Map.groupBy(containers, ({ engine }) => engine.name);
  return Promise.all(
    [...byEngine.values()].flatMap((found) => {
      const instances = found.filter(({ labels }) => labels[roleLabel] === appRole);
      if (instances.length === 0) return [];
      return [work(instances[0]!.engine, agentsAmong(found)[0], instances)];
    }),
  );
}
