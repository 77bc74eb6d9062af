/** Reads the setting `groups`, which has settings of both the cluster and the apps. */
import { isMap } from "../host/json.ts";
import { memberTags } from "../serf/config.ts";
import { type AppGroup, appTags, readApp } from "./apps/groups.ts";
import { readNodeLabels } from "./engines.ts";
import { maxJoiners, plainGroup } from "./groups.ts";
import { imageSettings } from "./parts.ts";
import { maxTagBytes, readTags, tagBytes } from "./tags.ts";
import { readGiven, wholeNumber } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";

const allowedNames =
  "lower-case letters, digits and dashes, beginning with a letter, at most 16 characters, and not seed or host";

/** Reads the setting `groups`: maps by name or, for short, only their `count`. */
export function readGroups(reader: SettingsReader, key: string): AppGroup[] {
  return Object.entries(reader.readMap(key)).map(([name, group]) => {
    if (!/^[a-z][a-z0-9-]{0,15}$/.test(name) || ["seed", "host"].includes(name)) {
      reader.report(`${key} has the name ${JSON.stringify(name)}, allowed are ${allowedNames}`);
    }
    const values = isMap(group) ? group : { count: group };
    const own = new SettingsReader(values, `${key}.${name}.`, reader.report);
    own.refuseOthers(["count", "tags", "app", "on", ...Object.keys(imageSettings)]);
    return {
      name,
      count: own.readRequired("count", wholeNumber(0, maxJoiners)) ?? 0,
      tags: readTags(own, "tags"),
      image: readGiven(imageSettings, own),
      on: readNodeLabels(own, "on"),
      ...("app" in values && { app: readApp(own) }),
    };
  });
}

export function tagErrors(
  common: Readonly<Record<string, string>>,
  groups: readonly AppGroup[],
): string[] {
  const fault = (what: string, tags: Readonly<Record<string, string>>) =>
    tagBytes(tags) > maxTagBytes &&
    `${what} ${tagBytes(tags)} bytes in Serf's encoding, with role=${tags["role"]!}, allowed are ${maxTagBytes}; ` +
      "shorten them";
  const plain = fault("tags take", memberTags("seed", common));
  if (plain) return [plain];
  return groups
    .filter(({ count }) => count > 0)
    .map((group) => {
      const own = `groups.${group.name}.tags and tags take together`;
      return fault(
        group.name === plainGroup ? "tags take" : own,
        memberTags(group.name, common, { ...group.tags, ...appTags(group) }),
      );
    })
    .filter((one) => one !== false);
}
