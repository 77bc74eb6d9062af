import { parseJson } from "../../system/json.ts";
import type { ConfigurationsInput } from "./configurations.ts";

/**
 * The input of a command that writes the agents' configurations; undefined for any other command. Older states have all
 * of it in the first variable. In a preview either variable may be unknown, and its part is then missing.
 */
export function configurationsIn(environment: unknown): Partial<ConfigurationsInput> | undefined {
  const { SERF_CONFIGURATIONS, SERF_GROUPS } = (environment ?? {}) as Record<string, unknown>;
  const [common, groups] = [SERF_CONFIGURATIONS, SERF_GROUPS].map(
    (text) => parseJson(String(text)) as object | undefined,
  );
  return (common ?? groups) && { ...common, ...groups };
}
