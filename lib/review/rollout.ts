/** Asks the scheduler of `up` in which steps the members change. A preview takes the running members to be up. */
import { type Graph, inStages, leavingSteps } from "../cluster/rollout/graph.ts";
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
 * @param graph as the program has planned it.
 */
export function rolloutSteps(
  changes: readonly MemberChange[],
  maxUnavailable: number | undefined,
  graph: Graph = graphOf(changes, maxUnavailable),
): MemberChange[][] {
  const paused = graph.groups.flatMap(({ members }) =>
    members.filter(({ wasPaused }) => wasPaused),
  );
  const changed = new Map<string, Health>();
  for (const { name, outcome, isSilent, hasEditedTemplates } of changes) {
    const isUnready = isSilent || paused.some((member) => member.name === name);
    const health = hasEditedTemplates ? "up" : healthBefore[outcome];
    if (health !== undefined) changed.set(name, isUnready ? "unready" : health);
  }
  const byName = new Map(changes.map((change) => [change.name, change]));
  const leaving = changes
    .filter(({ outcome }) => outcome === "leaves")
    .sort((a, b) => compareNames(b.name, a.name));
  return [
    ...simulate(graph, changed).map((step) => step.map((name) => byName.get(name)!)),
    ...leavingSteps(leaving, maxUnavailable),
  ];
}

/** For a preview without the program's facts: the groups as Pulumi's steps show them. */
function graphOf(changes: readonly MemberChange[], maxUnavailable: number | undefined): Graph {
  const declared = changes.filter(({ outcome }) => outcome !== "leaves");
  const seeds = declared.filter(({ role }) => role === "seed").map(({ group }) => group);
  const groups = [...Map.groupBy(declared, ({ group }) => group)].map(([name, members]) => ({
    name,
    members: members.map(({ name, outcome }) => ({ name, isExpected: outcome in healthBefore })),
    hasWorkload: members.some(({ hasWorkload }) => hasWorkload),
    isSerial: members.some(({ isSerial }) => isSerial),
    after: name === "seed" || maxUnavailable !== undefined ? [] : seeds,
    timeout: 60,
  }));
  return { maxUnavailable, groups: inStages(groups, false), tasks: [] };
}
