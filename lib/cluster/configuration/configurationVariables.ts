/** The environment variables of a command that writes the agents' configurations. */
import { withGroupList } from "../../migrations/groupList.ts";
import type { GroupConfig } from "../../serf/config.ts";
import { parseJson } from "../../system/json.ts";
import type { ConfigurationsInput } from "./configurations.ts";

/** A diff prints the whole of a variable that changes, so each key of each group has its own. A shell drops names with a dash. */
export function groupVariable(group: string, key: string): string {
  return `SERF_GROUP_${group.replaceAll("-", "_")}_${key}`;
}

/**
 * The input of such a command; undefined for any other. In a preview any variable may be unknown, and its part is then
 * missing.
 */
export function configurationsIn(environment: unknown): Partial<ConfigurationsInput> | undefined {
  const variables = (environment ?? {}) as Record<string, unknown>;
  const read = (name: string) => {
    const value = variables[name];
    return typeof value === "string" ? parseJson(value) : undefined;
  };
  const groups = new Map<string, Partial<GroupConfig>>();
  for (const name of Object.keys(variables)) {
    const [, group, key] = /^SERF_GROUP_(\w+)_(\w+)$/.exec(name) ?? [];
    if (group && key) groups.set(group, { ...groups.get(group), [key]: read(name) });
  }
  const parts = ["SERF_CONFIGURATIONS", "SERF_GROUPS", "SERF_ROSTER"].map(read);
  if (parts[0] === undefined && parts[1] === undefined && groups.size === 0) return undefined;
  const input = Object.assign({}, ...parts) as Partial<ConfigurationsInput>;
  return withGroupList({ ...input, groupConfigs: [...groups.values()] as GroupConfig[] });
}
