import { type Graph, inStages } from "../../../../lib/cluster/rollout/graph.ts";
import { leavingSteps } from "../../../../lib/cluster/rollout/leaveOrder.ts";
import { workloadLabel } from "../../../../lib/naming/labels.ts";
import { type MemberChange, memberChanges } from "../../../../lib/review/members.ts";
import { dockerNameOf, labelsOf, type Preview } from "../../../../lib/review/preview.ts";

/** Adds the fact that the program records, to a preview that no program has made. */
export function withGraph(
  preview: Preview,
  maxUnavailable?: number,
  serialGroups?: readonly string[],
): Preview {
  const { steps = [] } = preview;
  const workloads = steps.filter((step) => labelsOf(step).has(workloadLabel)).map(dockerNameOf);
  const changes = memberChanges(steps, new Map(), []);
  const graph = graphOf(changes, maxUnavailable, serialGroups, workloads);
  return { ...preview, facts: [...(preview.facts ?? []), { kind: "rollout", graph }] };
}

/** The groups as Pulumi's steps show them. */
export function graphOf(
  changes: readonly MemberChange[],
  maxUnavailable: number | undefined,
  serialGroups: readonly string[] = ["balancer"],
  workloads: readonly string[] = [],
): Graph {
  const declared = changes.filter(({ outcome }) => outcome !== "leaves");
  const seeds = declared.filter(({ role }) => role === "seed").map(({ group }) => group);
  const groups = [...Map.groupBy(declared, ({ group }) => group)].map(([name, members]) => ({
    name,
    members: members.map(({ name, outcome }) => ({
      name,
      isExpected: !["stays", "reloads"].includes(outcome),
    })),
    hasWorkload: members.some((member) => workloads.includes(member.name)),
    isSerial: serialGroups.includes(name),
    after: name === "seed" || maxUnavailable !== undefined ? [] : seeds,
    timeout: 60,
  }));
  const leaving = changes
    .filter(({ outcome, role }) => outcome === "leaves" && role === "joiner")
    .map(({ name, group }) => ({ name, group, hasData: serialGroups.includes(group) }));
  return {
    maxUnavailable: maxUnavailable ?? "all",
    groups: inStages(groups, false),
    tasks: [],
    leaving: leavingSteps(leaving, maxUnavailable ?? "all"),
  };
}
