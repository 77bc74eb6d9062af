import { setAdvice } from "../output/advice.ts";
import { isMultiHost } from "./topologyRules.ts";
import type { Settings } from "./types.ts";

/** A protected stack is meant to last, and nothing restarts a process. */
export function hostAgentWarnings(settings: Settings): string[] {
  const { protect, hostAgent, hostAgentIn } = settings;
  if (!protect || !hostAgent || hostAgentIn !== "process" || isMultiHost(settings)) return [];
  return [
    "The host agent is a process, so after a reboot it stays down until the next `up`. To have Docker restart it, " +
      `${setAdvice("hostAgentIn", "container")}.`,
  ];
}
