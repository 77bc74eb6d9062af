/** What a preview does to the members of the cluster. */
import { inLeavingOrder } from "../cluster/membership/rollout.ts";
import { agentDrift, describeEdits } from "../cluster/observe/observedCluster.ts";
import { parseJson } from "../host/json.ts";
import { generationLabel, groupLabel, labelsIn, roleLabel } from "../naming/labels.ts";
import { commandType, containerType, hostAgentType } from "../naming/resourceTypes.ts";
import { compareNames } from "../serf/members.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import {
  actionOf,
  changedProperties,
  engineNameOf,
  inputsOf,
  partsOf,
  type PreviewStep,
} from "./preview.ts";

/** `returns`: it is down, and is recreated. `reloads`: its agent takes over other tags, handlers or join addresses. */
type Fate = "joins" | "leaves" | "returns" | "restarts" | "reloads" | "stays";

export interface MemberChange {
  readonly name: string;
  readonly role: "seed" | "joiner" | "host";
  readonly fate: Fate;
  /** The properties for which it is replaced, and how it has drifted; none where it is not replaced. */
  readonly reasons: readonly string[];
  /** Whether it is one of several balancers, and is replaced when another one serves again. Default: it is not. */
  readonly isNext?: boolean;
}

/** @param drift how members that run have drifted, by name; see {@link driftIn}. */
export function memberChanges(
  steps: readonly PreviewStep[],
  drift: ReadonlyMap<string, string>,
): MemberChange[] {
  const reloaded = reloadedGroups(steps);
  const starter = steps.find(({ urn }) => urn.endsWith(`${hostAgentType}$${commandType}::host`));
  const isProcessChanged = starter === undefined || actionOf(starter) !== "same";
  const changes = steps.flatMap((step) => {
    const change = hostProcess(step, isProcessChanged) ?? memberChange(step, reloaded);
    return change === undefined ? [] : [repaired(change, step, drift)];
  });
  const ranks = ["seed", "joiner", "host"];
  changes.sort(
    (a, b) => ranks.indexOf(a.role) - ranks.indexOf(b.role) || compareNames(a.name, b.name),
  );
  const balancers = new Set(steps.flatMap(balancerIn));
  const replaced = changes.filter(({ name, fate }) => fate === "restarts" && balancers.has(name));
  return changes.map((one) => ({ ...one, isNext: replaced.indexOf(one) > 0 }));
}

function balancerIn(step: PreviewStep): string[] {
  const group = labelsIn(inputsOf(step)["labels"]).get(groupLabel);
  return group === balancerGroup ? [engineNameOf(step)] : [];
}

function memberChange(step: PreviewStep, reloaded: ReadonlySet<string>): MemberChange | undefined {
  if (partsOf(step.urn).type !== containerType) return undefined;
  const labels = labelsIn(inputsOf(step)["labels"]);
  const role = labels.get(roleLabel);
  if (role !== "seed" && role !== "joiner" && role !== "host") return undefined;
  const fate = fateOf(step, reloaded.has(labels.get(groupLabel) ?? "") ? "reloads" : "stays");
  const reasons = fate === "restarts" ? changedProperties(step) : [];
  return fate && { name: engineNameOf(step), role, fate, reasons };
}

function fateOf(step: PreviewStep, untouched: Fate): Fate | undefined {
  const fates = { create: "joins", delete: "leaves", replace: "restarts" } as const;
  const action = actionOf(step);
  return action === "update" || action === "same" ? untouched : action && fates[action];
}

/**
 * Adds the drift to what is replaced for it. The program then declares another generation; unless it has said how the
 * member has drifted, the member does not run.
 */
function repaired(
  change: MemberChange,
  { oldState, newState }: PreviewStep,
  drift: ReadonlyMap<string, string>,
): MemberChange {
  const [before, after] = [oldState, newState].map((state) => generationIn(state?.inputs));
  const isRepaired = change.fate === "restarts" && before !== undefined && before !== after;
  if (!isRepaired) return change;
  const how = drift.get(change.name) ?? "not running";
  const isDown = how === "not running" || how === describeEdits([agentDrift.silent]);
  // In these two the program keeps the generation.
  const others = change.reasons.filter((reason) => reason !== "labels" && reason !== "generation");
  return { ...change, fate: isDown ? "returns" : "restarts", reasons: [...others, how] };
}

function generationIn(inputs: Readonly<Record<string, unknown>> = {}): unknown {
  return inputs["generation"] ?? labelsIn(inputs["labels"]).get(generationLabel);
}

/** What the host's agent takes over while it runs; anything else restarts its process. */
const conduct = ["tags", "join", "isFirst", "labels", "timeout"];

/**
 * The component has the inputs in plain text, but after a failed `up` they are those that the process did not get. The
 * command that starts the process knows whether anything changes.
 */
function hostProcess(step: PreviewStep, isProcessChanged: boolean): MemberChange | undefined {
  if (partsOf(step.urn).type !== hostAgentType) return undefined;
  const before = step.oldState?.inputs ?? {};
  const inputs = step.newState?.inputs ?? before;
  const differing = Object.keys({ ...before, ...inputs }).filter(
    (key) => JSON.stringify(before[key]) !== JSON.stringify(inputs[key]),
  );
  const isChanged = isProcessChanged && actionOf(step) === "update" && differing.length > 0;
  const reasons = isChanged ? differing.filter((key) => !conduct.includes(key)) : [];
  const untouched = reasons.length > 0 ? "restarts" : isChanged ? "reloads" : "stays";
  const fate = fateOf(step, untouched);
  return fate && { name: engineNameOf(step), role: "host", fate, reasons: reasons.sort() };
}

/** The groups of agents in containers whose configuration is written again with other content. */
function reloadedGroups(steps: readonly PreviewStep[]): ReadonlySet<string> {
  const groups = steps.flatMap((step) => {
    if (actionOf(step) !== "update") return [];
    const former = groupConfigsIn(step.oldState?.inputs);
    const fleets = [...groupConfigsIn(step.newState?.inputs)];
    const other = fleets.filter(
      ([group, fleet]) => ![undefined, fleet].includes(former.get(group)),
    );
    return other.map(([group]) => group);
  });
  return new Set(groups);
}

/** What configurations a command writes, by the group of agents; none for any other resource. */
function groupConfigsIn(
  inputs: Readonly<Record<string, unknown>> = {},
): ReadonlyMap<string, string> {
  const environment = inputs["environment"] as Readonly<Record<string, unknown>> | undefined;
  // In a preview it may be a secret, or unknown.
  const written = parseJson(String(environment?.["SERF_CONFIGURATIONS"]));
  const { fleets = [] } = (written ?? {}) as { readonly fleets?: { group: string }[] };
  return new Map(fleets.map((fleet) => [fleet.group, JSON.stringify(fleet)]));
}

/**
 * The steps in which an `up` changes the members, each with those that change at the same time. Members that turn out to be
 * down when the change is made are replaced first; a preview cannot tell.
 *
 * @param maxUnavailable how many may be down at once; undefined: all change at once.
 */
export function rolloutSteps(
  changes: readonly MemberChange[],
  maxUnavailable: number | undefined,
): MemberChange[][] {
  const of = (fate: Fate) => changes.filter((one) => one.fate === fate && !one.isNext);
  const restarting = (role: string) => of("restarts").filter((one) => one.role === role);
  const joining = [...of("joins"), ...of("returns")];
  const next = changes.filter(({ isNext }) => isNext).map((one) => [one]);
  const rollout =
    maxUnavailable === undefined
      ? [[...joining, ...of("restarts")], ...next, of("leaves")]
      : [
          joining,
          ...inBatches([...restarting("joiner"), ...restarting("seed")], maxUnavailable),
          ...next,
          ...inBatches(restarting("host"), maxUnavailable),
          ...inBatches(inLeavingOrder(of("leaves")), maxUnavailable),
        ];
  return rollout.filter(({ length }) => length > 0);
}

function inBatches<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
    items.slice(index * size, (index + 1) * size),
  );
}
