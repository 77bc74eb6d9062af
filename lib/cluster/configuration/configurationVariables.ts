import { parseJson } from "../../system/json.ts";
import type { ConfigurationsInput } from "./configurations.ts";

/** How states spell `groupConfigs`. */
export const groupConfigsKey = "fleets";

/**
 * The input of a command that writes the agents' configurations; undefined for any other command. Up to format 6 a state has all
 * of it in the first variable. In a preview any variable may be unknown, and its part is then missing.
 */
export function configurationsIn(environment: unknown): Partial<ConfigurationsInput> | undefined {
  const variables = (environment ?? {}) as Record<string, unknown>;
  const [common, groups, roster] = ["SERF_CONFIGURATIONS", "SERF_GROUPS", "SERF_ROSTER"].map(
    (name) => parseJson(String(variables[name])) as Record<string, unknown> | undefined,
  );
  if ((common ?? groups) === undefined) return undefined;
  const { [groupConfigsKey]: groupConfigs, ...input } = { ...common, ...groups, ...roster };
  return { ...input, groupConfigs } as Partial<ConfigurationsInput>;
}
