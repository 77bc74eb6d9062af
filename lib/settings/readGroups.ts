/** Reads the setting `groups`, which has settings of both the cluster and the apps. */
import { isMap } from "../system/json.ts";
import { memberTags, readyTag } from "../serf/tags.ts";
import { agentSetting, readAgentOptions } from "./agent.ts";
import { appSettings } from "./apps/app.ts";
import { composeOptions, insteadOfKey } from "./apps/composeWords.ts";
import { type AppGroup, appTags, readApp } from "./apps/groups.ts";
import { composeAdvice } from "./program/composeWords.ts";
import { appOnlyOptions } from "./program/containerOptions.ts";
import { readNodeLabels } from "./engines.ts";
import { maxJoiners, defaultGroup, shortName } from "./groups.ts";
import { readHandlerOverrides } from "./handlers.ts";
import { imageSettings } from "./image.ts";
import { maxTagBytes, readTags, tagBytes } from "./tags.ts";
import { readGiven, wholeNumber } from "./values/kinds.ts";
import { SettingsReader } from "./values/reader.ts";
import type { Shared } from "./values/sharing.ts";
import { hasReadyTag, readWorkload, workloadSettings } from "./program/workload.ts";

export const groupSettings: Readonly<Record<string, Shared>> = {
  count: { sharing: "printAndCopy" },
  tags: { sharing: "printAndCopy" },
  handlers: { sharing: "printAndCopy" },
  agent: agentSetting,
  workload: { sharing: "printAndCopy", parts: workloadSettings },
  app: {
    sharing: "printAndCopy",
    parts: appSettings,
    // The user's own containers are on the network of the real deployment.
    copyAs: (app) => (isMap(app) && "container" in app ? undefined : app),
  },
  on: { sharing: "printOnly" },
  ...imageSettings,
};

export const groupKeys = Object.keys(groupSettings);

const allowedNames = `${shortName.allowed}, and not seed or host`;

/** Reads the `groups` setting. Each group is a map or, as a shorthand, only its `count`. */
export function readGroups(reader: SettingsReader, key: string): AppGroup[] {
  return Object.entries(reader.readMap(key)).map(([name, group]) => {
    if (shortName.parse(name) === undefined || ["seed", "host"].includes(name)) {
      reader.report(
        `${key} has the name ${JSON.stringify(name)}, but a name must be made of ${allowedNames}`,
      );
    }
    const values = isMap(group) ? group : { count: group };
    const groupReader = new SettingsReader(values, `${key}.${name}.`, reader.report);
    groupReader.refuseOthers(groupKeys, (other) => {
      const isOfWorkload = "workload" in values && Object.hasOwn(workloadSettings, other);
      if (isOfWorkload) return "move it below `workload`";
      return Object.hasOwn(appSettings, other) ? "move it below `app`" : undefined;
    });
    if ("workload" in values && "app" in values) {
      reader.report(
        `${key}.${name} has both workload and app, but a group runs one of them; move the other into a group of its own`,
      );
    }
    return {
      name,
      count: groupReader.readRequired("count", wholeNumber(0, maxJoiners)) ?? 0,
      tags: readTags(groupReader, "tags"),
      image: readGiven(imageSettings, groupReader),
      on: readNodeLabels(groupReader, "on"),
      ...("handlers" in values && { handlers: readHandlerOverrides(groupReader) }),
      ...("agent" in values && { agent: readAgentOptions(groupReader, "agent") }),
      ...("workload" in values && { workload: readWorkload(groupReader, adviceInWorkload) }),
      ...("app" in values && { app: readApp(groupReader) }),
    };
  });
}

function adviceInWorkload(key: string): string | undefined {
  if (groupKeys.includes(key)) return "move it up, beside `workload`";
  if (composeAdvice.has(key)) return composeAdvice.get(key);
  const [, option] = Object.entries(composeOptions).find((names) => names.includes(key)) ?? [];
  if (option !== undefined && !appOnlyOptions.includes(option)) return insteadOfKey.get(key);
  return Object.hasOwn(appSettings, key) || insteadOfKey.has(key)
    ? "only apps have that, so remove it, or use `app` instead of `workload`"
    : undefined;
}

export function tagErrors(
  common: Readonly<Record<string, string>>,
  groups: readonly AppGroup[],
): string[] {
  const sizeError = (subject: string, tags: Readonly<Record<string, string>>) =>
    tagBytes(tags) > maxTagBytes &&
    `${subject} ${tagBytes(tags)} bytes in Serf's encoding, with role=${tags["role"]!}, but must take at most ${maxTagBytes}; ` +
      "shorten them";
  const commonError = sizeError("tags take", memberTags("seed", common));
  if (commonError) return [commonError];
  return groups
    .filter(({ count }) => count > 0)
    .map((group) => {
      const groupSubject = `groups.${group.name}.tags and tags take together`;
      const declared = memberTags(group.name, common, { ...group.tags, ...appTags(group) });
      if (group.workload === undefined || !hasReadyTag(group.workload))
        return sizeError(group.name === defaultGroup ? "tags take" : groupSubject, declared);
      if (!(readyTag in declared)) {
        const subject = `groups.${group.name}.tags, tags and ${readyTag}=false take together`;
        return sizeError(subject, { ...declared, [readyTag]: "false" });
      }
      const setting = readyTag in group.tags ? `groups.${group.name}.tags` : "tags";
      return (
        `${setting}.${readyTag} is ${JSON.stringify(declared[readyTag])}, but groups.${group.name}.workload has check, ` +
        "checkCommand or joinFirst, and that tag then says whether it is ready; rename the tag"
      );
    })
    .filter((error) => error !== false);
}
