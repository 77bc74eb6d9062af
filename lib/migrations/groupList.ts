/** Up to state format 9, a command that writes the agents' configurations has all groups in one list of its input. */
import type { GroupConfig } from "../serf/config.ts";

/** The input with that list, if it has one, under today's key. */
export function withGroupList<Input extends { readonly groupConfigs: readonly GroupConfig[] }>(
  stored: Input & { readonly fleets?: readonly GroupConfig[] },
): Input {
  const { fleets = stored.groupConfigs, ...input } = stored;
  return { ...(input as Input), groupConfigs: fleets };
}
