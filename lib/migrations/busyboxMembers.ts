/** The members of state formats 1 to 4 lack docker/member, without which their agents cannot be asked. */
import { type RecordedResource, serfImageType } from "../naming/resourceTypes.ts";
import { byUsage, setAdvice, unsetAdvice } from "../output/advice.ts";
import type { ClusterSettings } from "../settings/types.ts";
import { hasBudget, type MaxUnavailable } from "../settings/maxUnavailable.ts";

/** The name of the member image; undefined unless the state has such members. */
export function busyboxImageIn(resources: readonly RecordedResource[]): string | undefined {
  const { ref, layout } = resources.find(({ type }) => type === serfImageType)?.outputs ?? {};
  return layout === undefined ? (ref as string | undefined) : undefined;
}

/** The default does not refuse their upgrade, but replaces them all at once. */
export function rollableLimit(
  maxUnavailable: MaxUnavailable,
  resources: readonly RecordedResource[],
): MaxUnavailable {
  return maxUnavailable === "auto" && busyboxImageIn(resources) ? "all" : maxUnavailable;
}

/**
 * A rollout cannot tell which of these members are up, so it cannot obey `maxUnavailable`.
 *
 * @param image the name of the member image that is declared now.
 */
export function unrollableErrors(
  { maxUnavailable, swarm }: Pick<ClusterSettings, "maxUnavailable" | "swarm">,
  resources: readonly RecordedResource[],
  image: string,
): string[] {
  const isUpgrade = ![undefined, image].includes(busyboxImageIn(resources));
  // Swarm rolls services by itself.
  if (!isUpgrade || !hasBudget(maxUnavailable) || swarm === "services") return [];
  const advice = byUsage(setAdvice("maxUnavailable", "all"), unsetAdvice("maxUnavailable"));
  return [
    `maxUnavailable is ${maxUnavailable}, but the members are from before version 0.3.0, and can only be replaced all at once; ` +
      `${advice}, and set it back after this \`up\`. Apps keep running, but the balancers are down for some seconds`,
  ];
}
