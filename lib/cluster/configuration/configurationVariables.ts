import { parseJson } from "../../system/json.ts";
import type { ConfigurationsInput } from "./configurations.ts";

/** How states spell `groupConfigs`. */
export const groupConfigsKey = "fleets";

/**
 * The input of a command that writes the agents' configurations; undefined for any other command. Up to format 6 a state has all
 * of it in the first variable. In a preview either variable may be unknown, and its part is then missing.
 */
export function configurationsIn(environment: unknown): Partial<ConfigurationsInput> | undefined {
  const { SERF_CONFIGURATIONS, SERF_GROUPS } = (environment ?? {}) as Record<string, unknown>;
  const [common, groups] = [SERF_CONFIGURATIONS, SERF_GROUPS].map(
    (text) => parseJson(String(text)) as Record<string, unknown> | undefined,
  );
  if ((common ?? groups) === undefined) return undefined;
  const { [groupConfigsKey]: groupConfigs, ...input } = { ...common, ...groups };
  return { ...input, groupConfigs } as Partial<ConfigurationsInput>;
}
