/** Asks the scheduler of `up` in which steps the members change. A preview takes the running members to be up. */
import { type Graph, leavingSteps } from "../cluster/rollout/graph.ts";
import type { Health } from "../cluster/rollout/member.ts";
import { simulate } from "../cluster/rollout/simulate.ts";
import { compareNames } from "../serf/members.ts";
import type { MemberChange } from "./members.ts";

const healthBefore: Partial<Record<MemberChange["outcome"], Health>> = {
  joins: "gone",
  returns: "broken",
  restarts: "up",
};

/**
 * Each step has the members that change at the same time.
 *
 * @param graph as the program has planned it. Without one, no order is promised.
 */
export function rolloutSteps(
  changes: readonly MemberChange[],
  maxUnavailable: number | undefined,
  graph: Graph | undefined,
): MemberChange[][] {
  const paused = graph?.groups.flatMap(({ members }) =>
    members.filter(({ wasPaused }) => wasPaused),
  );
  const changed = new Map<string, Health>();
  for (const { name, outcome, isSilent, hasEditedTemplates } of changes) {
    const isUnready = isSilent || paused?.some((member) => member.name === name);
    const health = hasEditedTemplates ? "up" : healthBefore[outcome];
    if (health !== undefined) changed.set(name, isUnready ? "unready" : health);
  }
  const byName = new Map(changes.map((change) => [change.name, change]));
  const leaving = changes
    .filter(({ outcome }) => outcome === "leaves")
    .sort((a, b) => compareNames(b.name, a.name));
  const steps = graph ? simulate(graph, changed) : [[...changed.keys()]];
  return [
    ...steps
      .filter(({ length }) => length > 0)
      .map((step) => step.map((name) => byName.get(name)!)),
    ...leavingSteps(leaving, maxUnavailable),
  ];
}
