/** What a preview does to the members of the cluster. */
import { isDeepStrictEqual } from "node:util";
import type { Edit } from "../cluster/containers/edits.ts";
import { configurationsIn } from "../cluster/configuration/configurationVariables.ts";
import type { MemberDifference } from "../cluster/observe/differences.ts";
import { agentDrift, describeEdits } from "../cluster/observe/observedCluster.ts";
import { agentRoles, generationLabel, groupLabel, labelsIn, roleLabel } from "../naming/labels.ts";
import {
  commandType,
  containerType,
  hostAgentType,
  type Outputs,
} from "../naming/resourceTypes.ts";
import { compareNames, summarizeNames } from "../output/names.ts";
import {
  actionOf,
  changedProperties,
  dockerNameOf,
  hasRole,
  inputsOf,
  isHidden,
  labelsOf,
  type PreviewStep,
  typeOf,
} from "./preview.ts";
import { lifecycleInputs, otherReason, reasonsOf } from "./reasons.ts";
import type { SettingChange } from "./settings.ts";
import { upgradeNotes } from "./workloads.ts";
import { differingKeys, type Rewrite, reloadOf, rewrittenGroups } from "./reloads.ts";

/**
 * `returns`: the member is down and is recreated. `reloads`: its agent applies new tags, handlers or join addresses.
 */
type MemberOutcome = "joins" | "leaves" | "returns" | "restarts" | "reloads" | "stays";

export interface MemberChange {
  readonly name: string;
  readonly role: "seed" | "joiner" | "host";
  readonly outcome: MemberOutcome;
  /** The settings and the drift that cause the change; empty only if the member stays. */
  readonly reasons: readonly string[];
  readonly group: string;
  /** Whether it returns because its agent runs, but does not answer. Default: false. */
  readonly isSilent?: boolean;
  /** Whether it reloads its workload, for which it needs a permit. Default: false. */
  readonly hasEditedTemplates?: boolean;
  /** Whether it runs declared events while it keeps its container, for which it needs a permit too. Default: false. */
  readonly runsEvents?: boolean;
}

/** A change before its reasons are known. */
interface FoundChange extends Omit<MemberChange, "reasons"> {
  /** What differs, as {@link reasonsOf} takes it. */
  readonly inputs: readonly string[];
}

/**
 * @param drift how running members have drifted, by name.
 * @param differences what running members lack although no setting has changed. Default: nothing.
 */
export function memberChanges(
  steps: readonly PreviewStep[],
  drift: ReadonlyMap<string, readonly Edit[]>,
  settings: readonly SettingChange[],
  differences: readonly MemberDifference[] = [],
): MemberChange[] {
  const rewritten = rewrittenGroups(steps);
  const startStep = steps.find((step) => hasRole(step, commandType, hostAgentType));
  const isProcessChanged = startStep === undefined || actionOf(startStep) !== "same";
  const scripts = changedScripts(steps);
  const found = steps.flatMap((step) => {
    const change = hostProcessChange(step, isProcessChanged) ?? memberChange(step, rewritten);
    if (change === undefined) return [];
    const { inputs, ...member } = change;
    const known = reasonsOf(inputs, member.group, settings);
    const hasNewScripts = inputs.includes("edition") && scripts.length > 0;
    const reasons = hasNewScripts ? withScripts(known, scripts) : known;
    return [withRepairs(withDrift({ ...member, reasons }, step, drift), differences)];
  });
  const changes = withHostMoves(found).map((change) =>
    change.outcome === "stays" || change.reasons.length > 0
      ? change
      : { ...change, reasons: [otherReason] },
  );
  const rank = ({ role }: MemberChange) => agentRoles.indexOf(role);
  return changes.sort((a, b) => rank(a) - rank(b) || compareNames(a.name, b.name));
}

/** A host agent that moves between a process and a container is two resources, but one member. */
function withHostMoves(changes: readonly MemberChange[]): MemberChange[] {
  return [...Map.groupBy(changes, ({ name }) => name).values()].flatMap((same) => {
    const outcomes = same.map(({ outcome }) => outcome);
    const isMoved =
      same[0]!.role === "host" && outcomes.includes("joins") && outcomes.includes("leaves");
    const reasons = ["hostAgentIn: it moves between a process and a container"];
    return isMoved ? { ...same[0]!, outcome: "restarts", reasons } : same;
  });
}

function memberChange(
  step: PreviewStep,
  rewritten: ReadonlyMap<string, Rewrite>,
): FoundChange | undefined {
  if (typeOf(step) !== containerType) return undefined;
  const labels = labelsOf(step);
  const role = agentRoles.find((agentRole) => agentRole === labels.get(roleLabel));
  if (role === undefined) return undefined;
  const group = labels.get(groupLabel) ?? "";
  const name = dockerNameOf(step);
  const reload = reloadOf(name, rewritten.get(group));
  const outcome = outcomeOf(step, reload.keys.length > 0 ? "reloads" : "stays");
  if (outcome === undefined) return undefined;
  const differing = outcome === "restarts" ? changedInputs(step) : reload.keys;
  const inputs = lifecycleInputs(step) ?? differing;
  const { hasEditedTemplates = false, runsEvents = false } = outcome === "reloads" ? reload : {};
  return { name, role, group, outcome, inputs, hasEditedTemplates, runsEvents };
}

/** Also the labels that differ, and the inputs that are removed, of which the provider does not report all. */
function changedInputs(step: PreviewStep): string[] {
  const [before, after] = [step.oldState?.inputs ?? {}, inputsOf(step)];
  const labelMap = ({ labels }: Outputs) => Object.fromEntries(labelsIn(labels));
  return [
    ...changedProperties(step).map((input) => {
      // They depend on a workload's image.
      if (input === "volumes" && isHidden(step.newState?.inputs?.[input])) return "unknownVolumes";
      const isAlias =
        input === "networksAdvanced" && differInAliasesOnly(before[input], after[input]);
      return isAlias ? "aliases" : input;
    }),
    ...Object.keys(before).filter((input) => !(input in after)),
    ...differingKeys(labelMap(before), labelMap(after)),
  ];
}

function differInAliasesOnly(before: unknown, after: unknown): boolean {
  const differIn = (...keys: string[]) =>
    JSON.stringify(before, keys) !== JSON.stringify(after, keys);
  return differIn("aliases") && !differIn("name", "ipv4Address");
}

function outcomeOf(step: PreviewStep, inPlaceOutcome: MemberOutcome): MemberOutcome | undefined {
  const outcomes = { create: "joins", delete: "leaves", replace: "restarts" } as const;
  const action = actionOf(step);
  return action === "update" || action === "same" ? inPlaceOutcome : action && outcomes[action];
}

/**
 * Adds the drift to the reasons of a member that is replaced because of it, which shows as a new generation. If the
 * Pulumi program did not report how the member drifted, the member is not running.
 */
function withDrift(
  change: MemberChange,
  { oldState, newState }: PreviewStep,
  drift: ReadonlyMap<string, readonly Edit[]>,
): MemberChange {
  const [before, after] = [oldState, newState].map((state) => generationIn(state?.inputs));
  const isRepaired = change.outcome === "restarts" && before !== undefined && before !== after;
  if (!isRepaired) return change;
  const edits = drift.get(change.name);
  const isSilent = isDeepStrictEqual(edits, [agentDrift.silent]);
  return {
    ...change,
    isSilent,
    outcome: edits === undefined || isSilent ? "returns" : "restarts",
    reasons: [...change.reasons, edits === undefined ? "not running" : describeEdits(edits)],
  };
}

/** A member that keeps its container gets what it lacks while it runs. */
function withRepairs(change: MemberChange, differences: readonly MemberDifference[]): MemberChange {
  const own = differences.filter(({ member }) => member === change.name);
  if (own.length === 0 || !["stays", "reloads"].includes(change.outcome)) return change;
  const lacks = (wanted: MemberDifference["key"]) => own.some(({ key }) => key === wanted);
  return {
    ...change,
    outcome: "reloads",
    reasons: [...change.reasons, ...own.map(({ reason }) => reason)],
    ...(lacks("templates") && { hasEditedTemplates: true }),
    ...(lacks("events") && { runsEvents: true }),
  };
}

function generationIn(inputs: Outputs = {}): unknown {
  return inputs["generation"] ?? labelsIn(inputs["labels"]).get(generationLabel);
}

/** The inputs that the host agent reloads while running; any other change restarts its process. */
const reloadableInputs = ["tags", "agent", "join", "isFirst", "labels", "timeout"];

/**
 * The component has the inputs in plain text, but after a failed `up` the process may not have received them. The step
 * of the command that starts the process shows whether anything changes.
 */
function hostProcessChange(step: PreviewStep, isProcessChanged: boolean): FoundChange | undefined {
  if (typeOf(step) !== hostAgentType) return undefined;
  const before = step.oldState?.inputs ?? {};
  const differing = differingKeys(before, step.newState?.inputs ?? before);
  const isChanged = isProcessChanged && actionOf(step) === "update" && differing.length > 0;
  const fixed = differing.filter((key) => !reloadableInputs.includes(key));
  const changedOutcome = fixed.length > 0 ? "restarts" : "reloads";
  const outcome = outcomeOf(step, isChanged ? changedOutcome : "stays");
  const inputs = lifecycleInputs(step) ?? (fixed.length > 0 ? fixed : differing);
  return outcome && { name: dockerNameOf(step), role: "host", group: "host", outcome, inputs };
}

/** The files and subfolders at the top of `handlerFolder` that are added, edited or removed. */
export function changedScripts(steps: readonly PreviewStep[]): string[] {
  const names = steps.flatMap((step) => {
    const [before, after] = [step.oldState, step.newState].map((state) =>
      configurationsIn(state?.inputs?.["environment"])?.groupConfigs?.find(
        ({ group }) => group === "seed",
      ),
    );
    if (actionOf(step) !== "update" || !before || !after) return [];
    // Up to state format 7 the scripts are in the image, so nothing says whether they were edited.
    if (!before.scriptHashes && upgradeNotes(steps).length > 0) return [];
    return differingKeys(before.scriptHashes ?? {}, after.scriptHashes ?? {});
  });
  // Each Docker engine has such a step.
  return [...new Set(names)].sort();
}

function withScripts(reasons: readonly string[], scripts: readonly string[]): string[] {
  const reason = `handlerFolder: ${summarizeNames(scripts, 5)}`;
  return [...reasons.filter((other) => other !== "handlerFolder"), reason];
}
