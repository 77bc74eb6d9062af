/** The summary at the top of a review, most severe first, and its wording for members in containers. */
import type { Role } from "../naming/identity.ts";
import { commandType, networkType, storageType, volumeType } from "../naming/resourceTypes.ts";
import { changedSettings, factsOf } from "./facts.ts";
import { type MemberChange, memberChanges } from "./members.ts";
import { editCautions, preStopNotes, rolloutCautions, rolloutSteps } from "./rollout.ts";
import {
  actionOf,
  changedProperties,
  dockerNameOf,
  hasRole,
  isUsersResource,
  type Preview,
  type PreviewStep,
  typeOf,
} from "./preview.ts";
import { workloadSummary } from "./workloads.ts";
import { hasBudget } from "../settings/maxUnavailable.ts";
import type { Graph } from "../cluster/rollout/graph.ts";

export interface Summary {
  readonly verdict: string;
  /** Whether the verdict names any change. */
  readonly hasChanges: boolean;
  /** The group of each member whose templates change while it runs. Default: none. */
  readonly editedTemplates?: readonly string[];
  /** The names of the members that run declared events, in each step that has any. Default: that is not known. */
  readonly eventSteps?: readonly (readonly string[])[];
  readonly warnings: string[];
  readonly notes: string[];
  readonly table: string[][];
}

/** Rows beyond this number are counted instead of listed. */
const maxRows = 100;

export function withHeading(heading: string[], rows: readonly string[][]): string[][] {
  const hidden = rows.length - maxRows;
  if (hidden <= 0) return [heading, ...rows];
  const more = heading.map((_, column) => (column === 0 ? `… and ${hidden} more` : ""));
  return [heading, ...rows.slice(0, maxRows), more];
}

const outcomePhrases: Readonly<
  Record<MemberChange["outcome"], readonly [singular: string, plural: string]>
> = {
  joins: ["joins", "join"],
  leaves: ["leaves", "leave"],
  returns: ["is recreated", "are recreated"],
  restarts: ["is replaced", "are replaced"],
  reloads: ["reloads its configuration", "reload their configuration"],
  stays: ["stays", "stay"],
};

export function memberSummary(preview: Preview): Summary {
  const { steps = [] } = preview;
  const drift = new Map(
    factsOf(preview, "recreated").map(({ member, reasons }) => [member, reasons]),
  );
  const changes = memberChanges(
    steps,
    drift,
    changedSettings(preview),
    factsOf(preview, "difference"),
  );
  const graph = factsOf(preview, "rollout")[0]?.graph;
  const scheduled = rolloutSteps(changes, graph);
  // Pulumi deletes all members before it replaces their network.
  const rollout = steps.some(replacesNetwork) ? [scheduled.flat()] : scheduled;
  const row = ({ name, outcome, reasons, runsEvents }: MemberChange, when: string) => [
    name,
    runsEvents ? "runs the events" : outcomePhrases[outcome][0],
    when,
    reasons.join(", "),
  ];
  const rows = [
    ...rollout.flatMap((members, index) =>
      members.map((member) => row(member, rollout.length > 1 ? `step ${index + 1}` : "at once")),
    ),
    ...changes
      .filter((change) => change.outcome === "reloads" && !scheduled.flat().includes(change))
      .map((change) => row(change, "as it runs")),
  ];
  const rotates =
    factsOf(preview, "encryption").length === 0 &&
    steps.some(
      (step) =>
        receivesNewKeys(step, storageType) ||
        (hasRole(step, commandType, "gossipKey") && actionOf(step) === "replace"),
    );
  const downtime = downtimeOf(changes, rollout);
  const emptied = factsOf(preview, "emptied").map(({ group }) => group);
  const workloads = workloadSummary(steps, rollout, graph, emptied);
  return {
    verdict: (rotates ? "The gossip key rotates. " : "") + verdict(changes, downtime),
    editedTemplates: changes
      .filter((change) => change.hasEditedTemplates)
      .map(({ group }) => group),
    eventSteps: rollout
      .map((step) => step.filter(({ runsEvents }) => runsEvents).map(({ name }) => name))
      .filter(({ length }) => length > 0),
    hasChanges: rotates || changes.some(({ outcome }) => outcome !== "stays"),
    warnings: [
      ...downtimeWarnings(steps, changes, downtime, graph),
      ...workloads.warnings,
      ...editCautions(changes, rollout),
      ...(graph ? rolloutCautions(graph) : []),
    ],
    notes: [
      ...workloads.notes,
      ...(graph ? preStopNotes(changes, graph) : []),
      ...(rotates ? ["The gossip key rotates; no member leaves for that."] : []),
    ],
    table: withHeading(["member", "what happens", "when", "why"], rows),
  };
}

/** How many of the members that the cluster has are down at once, at most, while one is replaced. */
type Downtime = Readonly<Record<"down" | "total", number>>;

function downtimeOf(
  changes: readonly MemberChange[],
  rollout: readonly MemberChange[][],
): Downtime {
  const count = (members: readonly MemberChange[], ...outcomes: MemberChange["outcome"][]) =>
    members.filter(({ outcome }) => outcomes.includes(outcome)).length;
  // A member that is down already stays so until its own step is over.
  const downIn = (step: readonly MemberChange[], index: number) =>
    count(step, "restarts") &&
    count(step, "restarts", "leaves") + count(rollout.slice(index).flat(), "returns");
  return {
    down: Math.max(0, ...rollout.map(downIn)),
    total: changes.length - count(changes, "joins"),
  };
}

function verdict(changes: readonly MemberChange[], { down, total }: Downtime): string {
  if (changes.length === 0) return "There are no members.";
  const withOutcome = (outcome: string) => changes.filter((change) => change.outcome === outcome);
  const parts = Object.entries(outcomePhrases).flatMap(([outcome, [singular, plural]]) => {
    const { length: count } = withOutcome(outcome);
    if (count === 0 || outcome === "stays") return [];
    const isDown = outcome === "returns";
    return count === 1
      ? [`1 member ${isDown ? "that is down " : ""}${singular}`]
      : [`${count} members ${isDown ? "that are down " : ""}${plural}`];
  });
  if (parts.length === 0) return "No member is touched.";
  if (withOutcome("stays").length > 0) parts.push("no other member is touched");
  const verb = down === 1 ? "is" : "are";
  const pace = down === 0 ? "" : `; at most ${down} of ${total} ${verb} down at a time`;
  return `${parts.join(", ")}${pace}.`;
}

/** Warns of a change that takes all members down or removes the stack. */
function downtimeWarnings(
  steps: readonly PreviewStep[],
  changes: readonly MemberChange[],
  { down, total }: Downtime,
  graph: Graph | undefined,
): string[] {
  if (changes.length > 0 && changes.every(({ outcome }) => outcome === "leaves")) {
    return ["All members leave: the cluster is removed."];
  }
  if (down < total || total < 2) return [];
  // All members need the network, whatever maxUnavailable says.
  const canRoll = !hasBudget(graph?.maxUnavailable ?? "all") && !steps.some(replacesNetwork);
  const advice = canRoll
    ? " A number in `maxUnavailable` lets them be replaced a few at a time."
    : "";
  return [`All ${total} members are down at the same time.${advice}`];
}

function replacesNetwork(step: PreviewStep): boolean {
  const isOfCluster = typeOf(step) === networkType && !isUsersResource(step);
  return isOfCluster && actionOf(step) === "replace";
}

/** Warns of a step that deletes data or replaces the network. */
export function dataLossWarnings(step: PreviewStep): string[] {
  const { urn, oldState } = step;
  const name = dockerNameOf({ op: step.op, urn, ...(oldState && { oldState }) });
  if (replacesNetwork(step)) return [`The network ${name} is replaced, and every member with it.`];
  const isGone = ["delete", "replace"].includes(actionOf(step) ?? "");
  if (!isGone || typeOf(step) !== volumeType || oldState?.retainOnDelete) return [];
  if (isUsersResource(step)) return [`The volume ${name} is deleted, with its data.`];
  const isAppVolume = hasRole(step, volumeType, "dataVolume");
  if (!isAppVolume && !hasRole(step, volumeType, "agentData")) return [];
  const dataOwner = isAppVolume ? "of an app" : "that the agents keep";
  return [`The volume ${name} is deleted, with the data ${dataOwner}.`];
}

/** Whether a command with this role runs again with different keys, which it reads from standard input. */
export function receivesNewKeys(step: PreviewStep, role: Role): boolean {
  return (
    hasRole(step, commandType, role) &&
    actionOf(step) === "update" &&
    changedProperties(step).includes("stdin")
  );
}
