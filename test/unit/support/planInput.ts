import { planBalancer } from "../../../lib/apps/plan/balancer.ts";
import { planExtension } from "../../../lib/apps/plan/extension.ts";
import type { MemberPlanInput } from "../../../lib/cluster/plan/agents.ts";
import { enginesFrom } from "../../../lib/docker/storedEngines.ts";
import type { Names } from "../../../lib/naming/names.ts";
import type { FallbackImages } from "../../../lib/serf/image.ts";
import type { Settings } from "../../../lib/settings/types.ts";
import { onlyEngine } from "./engines.ts";

/** The input for planning a new stack's members, with the apps as its layer. */
export function planInput(
  settings: Settings,
  names: Names,
  fallbacks: FallbackImages = {},
): MemberPlanInput {
  const input = {
    settings,
    names,
    fallbacks,
    recorded: { resources: [] },
    haproxyFallback: undefined,
  };
  const extension = planExtension(settings, names, planBalancer(input));
  return {
    settings,
    engines: enginesFrom(settings.engines, onlyEngine),
    names,
    fallbacks,
    extension,
    workloadImages: new Map(),
    nameOf: (resource) => resource,
  };
}
