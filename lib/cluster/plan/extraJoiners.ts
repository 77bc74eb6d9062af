/** Joiners that `index.ts` declares beyond the settings. The plan is made before that, so they get plain containers. */
import { setAdvice } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import type { GroupSettings } from "../../serf/config.ts";
import { memberTags } from "../../serf/tags.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { agentOptionsOf, defaultGroup, handlersOf } from "../../settings/groups.ts";
import { eventHandlers } from "../../settings/handlers.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { planEdition } from "../editions/handlerFolder.ts";
import type { SizedGroup } from "./agents.ts";

/** @throws UserError if a group has extra joiners, and they would not be members like the others. */
export function checkExtraJoiners(settings: ClusterSettings, { name, count }: SizedGroup): void {
  const group = settings.groups.find((group) => group.name === name);
  const planned = group?.count ?? 0;
  if (count <= planned) return;
  const ignored = [
    settings.advertise !== undefined && "advertise",
    agentOptionsOf(settings, name) !== undefined && "agent",
    hasEngineList(settings) && "engines",
    settings.metrics !== undefined && "metrics",
    settings.tuneKernel && "tuneKernel",
    group !== undefined && name !== defaultGroup && `groups.${name}`,
  ].filter((setting) => setting !== false);
  if (ignored.length === 0) return;
  const key = name === defaultGroup ? "joiners" : `groups.${name}.count`;
  throw new UserError(
    `index.ts gives Joiners a count of ${count}, but ${key} is ${planned}, and the additional members would ignore ` +
      `${new Intl.ListFormat("en-GB").format(ignored)}; ${setAdvice(key, count)}.`,
  );
}

/** The configuration of a group that has only extra joiners. */
export function extraGroupSettings(settings: ClusterSettings, group: string): GroupSettings {
  const { edition } = planEdition(settings);
  return {
    group,
    tags: memberTags(group, settings.tags),
    eventHandlers: eventHandlers(handlersOf(settings, group)),
    ...(edition && { edition }),
  };
}
