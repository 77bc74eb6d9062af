/**
 * What a release leaves for the next one, and for `npm run rollback`.
 *
 * The release prints its record, which Pulumi stores. Pulumi stores nothing of a command that fails or is interrupted,
 * so the release also writes the record into each engine's configuration volume as soon as a new version is serving.
 */
import type { NamedEngine } from "../../docker/host.ts";
import type { Labels } from "../../naming/labels.ts";
import { readConfigVolume, writeAgentFiles } from "../../cluster/containers/configVolume.ts";
import { agentsAmong, type FoundContainer } from "../../docker/found.ts";
import { isMap, parseJson } from "../../system/json.ts";
import type { AppCheck } from "../instances.ts";
import type { ReleaseInput } from "./input.ts";
import { lastVersions, type Version } from "../versions.ts";

/** The health check of each app, by its group; null for a worker. */
export type Checks = Readonly<Record<string, AppCheck | null>>;

export interface ReleaseRecord {
  /** Counts the releases. Default: 0. */
  readonly serial?: number;
  /** The health checks that the released instances have passed. Undefined if there was no release. */
  readonly checks: Checks | undefined;
  /** The newest first. */
  readonly versions: readonly Version[];
  /** The engines that had containers of apps. Default: not known, or the stack had one. */
  readonly engines?: readonly NamedEngine[];
  /** The apps of other releases that had yet to get their image. Their release completes the newest version. Default: none. */
  readonly pending?: readonly string[] | undefined;
  /** As in the release's input. */
  readonly unrecorded?: number | undefined;
}

/** Without `.json`, which the configuration of a group with this name would have. */
const recordFile = "release-record";

/** @param text the last release's output. */
export function readRecord(text: unknown): ReleaseRecord {
  const parsed = typeof text === "string" ? parseJson(text) : undefined;
  const isRecord = isMap(parsed) && Array.isArray(parsed["versions"]);
  return isRecord ? (parsed as unknown as ReleaseRecord) : { checks: undefined, versions: [] };
}

/**
 * What the record says when some apps of a release have their new version. The releases of one `up` add one version
 * together, so that a rollback undoes them all.
 *
 * @param images those of the released apps.
 */
export function historyAfter(
  released: ReleaseInput["apps"],
  images: Version,
  { apps, others = [] }: Pick<ReleaseInput, "apps" | "others">,
  previous: ReleaseRecord,
): Pick<ReleaseRecord, "checks" | "versions" | "pending"> {
  // Until the whole release has succeeded, the other apps have their previous version.
  const isComplete = released.length === apps.length;
  const staying = <T>(byGroup: Readonly<Record<string, T>> = {}) =>
    Object.fromEntries(
      Object.entries(byGroup).filter(
        ([name]) => !isComplete || others.some(({ group }) => group === name),
      ),
    );
  const checks = Object.fromEntries(released.map(({ group, check = null }) => [group, check]));
  const [newest] = previous.versions;
  const version = { ...staying(newest), ...images };
  const completesNewest = released.some(({ group }) => previous.pending?.includes(group));
  const hasNewImages = Object.entries(images).some(
    ([group, { reference }]) => newest?.[group]?.reference !== reference,
  );
  const pending = others
    .filter(({ group, image }) => version[group]?.name !== image)
    .map(({ group }) => group)
    .filter((group) => hasNewImages || previous.pending?.includes(group));
  return {
    checks: isComplete || previous.checks ? { ...staying(previous.checks), ...checks } : undefined,
    versions: lastVersions(version, previous.versions, completesNewest),
    pending: pending.length > 0 ? pending : undefined,
  };
}

/** @param files the files of a configuration volume; undefined if it could not be read. */
export function newerRecord(
  record: ReleaseRecord,
  files: ReadonlyMap<string, string> | undefined,
): ReleaseRecord {
  const stored = readRecord(files?.get(recordFile));
  return (stored.serial ?? 0) > (record.serial ?? 0) ? stored : record;
}

/**
 * @param record the record in the state.
 * @param containers all containers of a state, on any number of engines.
 */
export async function latestRecord(
  record: ReleaseRecord,
  containers: readonly FoundContainer[],
): Promise<ReleaseRecord> {
  const reads = agentOfEachEngine(containers).map(({ id, engine }) => readConfigVolume(engine, id));
  return (await Promise.all(reads)).reduce(newerRecord, record);
}

/** @param containers as for {@link latestRecord}. */
export async function storeRecord(
  record: ReleaseRecord,
  containers: readonly FoundContainer[],
  labels: Labels,
): Promise<void> {
  const writes = agentOfEachEngine(containers).map(({ id, engine }) =>
    writeAgentFiles(engine, id, [[recordFile, JSON.stringify(record)]], labels),
  );
  await Promise.all(writes);
}

export function agentOfEachEngine(containers: readonly FoundContainer[]): FoundContainer[] {
  const byEngine = Map.groupBy(agentsAmong(containers), ({ engine }) => engine.name);
  return [...byEngine.values()].map(([agent]) => agent!);
}
