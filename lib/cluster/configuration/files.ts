/** The files that the configuration volume is to have, for the command that writes them and for all that check them. */
import {
  configFile,
  countFiles,
  declaredFile,
  editionFile,
  eventsFile,
  groupConfig,
  type GroupConfig,
  hasTemplatesFile,
  templatesFile,
} from "../../serf/config.ts";
import { findEdition, pointerTo, type VolumeFiles } from "../editions/volume.ts";
import { type Roster, rosterFiles } from "./roster.ts";

/** What the files are made from. */
export interface Configurations {
  readonly groupConfigs: readonly GroupConfig[];
  /** Only with the seed's configuration. */
  readonly roster?: Roster;
}

/**
 * The names and contents of the files, apart from the keys and the editions. A file cannot be deleted, so one that is no
 * longer needed is emptied.
 *
 * @param edition the name of the copy of the handlers that the groups use; undefined if there are none.
 */
export function filesFor(
  { groupConfigs, roster }: Configurations,
  rpcToken: string,
  edition: string | undefined,
  existing: VolumeFiles,
): Map<string, string> {
  const optional = (file: readonly [string, string], isNeeded: boolean) =>
    isNeeded || existing.has(file[0]) ? [file] : [];
  const ofGroups = groupConfigs.flatMap((config) => {
    const { group, place, declared } = config;
    return [
      ...optional([editionFile(group), pointerTo(edition)], edition !== undefined),
      [configFile(group), groupConfig(config, rpcToken, place)] as const,
      ...optional(templatesFile(config), hasTemplatesFile(config)),
      ...optional(eventsFile(config), config.events !== undefined),
      ...countFiles(config),
      ...(group === "seed"
        ? optional([declaredFile, JSON.stringify(declared ?? {})], declared !== undefined)
        : []),
    ];
  });
  return new Map([...ofGroups, ...(roster ? rosterFiles(existing, roster) : [])]);
}

/** The names of the files that differ from {@link filesFor}. No seal shows those of an `up` that Pulumi has not recorded. */
export function changedFiles(
  configurations: Configurations & { readonly rpcToken: string },
  existing: VolumeFiles,
): string[] {
  const { edition } = configurations.groupConfigs[0] ?? {};
  const copy = edition && findEdition(existing, edition);
  const isCopyMissing = edition !== undefined && copy === undefined;
  const wanted = [...filesFor(configurations, configurations.rpcToken, copy, existing)];
  const changed = wanted
    .filter(([name, content]) => existing.get(name) !== content)
    .filter(([, content]) => !isCopyMissing || content !== pointerTo(undefined))
    .map(([name]) => name);
  return isCopyMissing ? [...changed, "handlerFolder"] : changed;
}
