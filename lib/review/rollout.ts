/** Asks the rollout of `up` in which steps the members change. A preview takes the running members to be up. */
import type { Graph } from "../cluster/rollout/graph.ts";
import type { Health } from "../cluster/rollout/member.ts";
import { simulate } from "../cluster/rollout/simulate.ts";
import { summarizeNames } from "../output/names.ts";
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
  graph: Graph | undefined,
): MemberChange[][] {
  const paused = membersOf(graph).filter(({ wasPaused }) => wasPaused);
  const changed = new Map<string, Health>();
  for (const { name, outcome, isSilent, hasEditedTemplates, runsEvents } of changes) {
    const isPaused = paused.some((member) => member.name === name);
    const health = hasEditedTemplates || runsEvents ? "up" : healthBefore[outcome];
    if (health === undefined) continue;
    changed.set(name, isSilent ? "unknown" : isPaused ? "unready" : health);
  }
  const byName = new Map(changes.map((change) => [change.name, change]));
  const displaced = new Map(membersOf(graph).map(({ name, displaces = [] }) => [name, displaces]));
  const changeSteps = (graph ? simulate(graph, changed) : [[...changed.keys()]]).map((step) =>
    step.flatMap((name) => [...(displaced.get(name) ?? []), name]),
  );
  const leaveSteps = graph?.leaving?.map((step) => step.map(({ name }) => name)) ?? [];
  const ordered = new Set([...changeSteps, ...leaveSteps].flat());
  // Pulumi deletes these by itself, at the very end.
  const rest = changes.filter(({ name, outcome }) => outcome === "leaves" && !ordered.has(name));
  return [...changeSteps, ...leaveSteps, rest.map(({ name }) => name)]
    .map((step) => step.flatMap((name) => byName.get(name) ?? []))
    .filter(({ length }) => length > 0);
}

const membersOf = (graph: Graph | undefined) =>
  graph?.groups.flatMap(({ members }) => members) ?? [];

/** What follows from the order of a change, and what no single step shows. */
export function rolloutCautions(graph: Graph): string[] {
  const ports = membersOf(graph).flatMap(({ name, displaces }) =>
    displaces
      ? `${displaces.join(", ")} stops before ${name} starts, since they publish the same port. The port is closed ` +
        `meanwhile, and stays closed if ${name} fails.`
      : [],
  );
  const leaving = graph.leaving?.flat().filter(({ isGone }) => !isGone) ?? [];
  const handovers = [...Map.groupBy(leaving, ({ group }) => group)].flatMap(([group, members]) => {
    const setting = `groups.${group}.workload.leaveCommand`;
    const names = summarizeNames(members.map(({ name }) => name));
    if (members[0]!.handover?.command.length)
      return `${setting} runs in each member that leaves: ${names}.`;
    const hasRest = graph.groups.some(({ name }) => name === group);
    return hasRest && members.some(({ hasData }) => hasData)
      ? `The data of ${names} is not handed to the members that stay. ${setting} can do that.`
      : [];
  });
  return [...ports, ...handovers];
}

/** Where a `preStopCommand` runs: in the members that serve, and are replaced or leave. */
export function preStopNotes(changes: readonly MemberChange[], graph: Graph): string[] {
  const replaced = changes.filter(
    ({ name, outcome, isSilent }) =>
      (outcome === "restarts" || isSilent) &&
      membersOf(graph).some((member) => member.name === name && member.hasPreStopCommand),
  );
  const leaving = (graph.leaving?.flat() ?? []).filter(
    ({ isGone, handover }) => !isGone && handover?.preStopCommand?.length,
  );
  return [...Map.groupBy([...replaced, ...leaving], ({ group }) => group)].map(
    ([group, members]) =>
      `groups.${group}.workload.preStopCommand runs in each ready member before it stops: ` +
      `${summarizeNames(members.map(({ name }) => name))}.`,
  );
}

/** Warns of each group of several members in which a payload or a template reaches all of them in one step. */
export function editCautions(
  changes: readonly MemberChange[],
  rollout: readonly MemberChange[][],
): string[] {
  const staying = changes.filter(({ outcome }) => outcome !== "joins" && outcome !== "leaves");
  return [...Map.groupBy(staying, ({ group }) => group)].flatMap(([group, members]) => {
    const isOneStep = rollout.some((step) => members.every((member) => step.includes(member)));
    const edits = [
      ...(members.some(({ runsEvents }) => runsEvents) ? ["run the events"] : []),
      ...(members.some(({ hasEditedTemplates }) => hasEditedTemplates)
        ? ["get new templates"]
        : []),
    ];
    if (members.length < 2 || !isOneStep || edits.length === 0) return [];
    return (
      `All ${members.length} members of ${group} ${edits.join(" and ")} at the same time, so a bad version ` +
      "takes all of them down. Without `maxUnavailable`, one goes first."
    );
  });
}
