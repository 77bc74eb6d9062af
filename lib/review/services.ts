/** What a preview does to the services of a stack whose members are run by Swarm. */
import { identityOf } from "../cluster/state/resources.ts";
import { appRole, roleLabel } from "../naming/labels.ts";
import { compareNames } from "../output/names.ts";
import { keyRotationType, serviceType } from "../naming/resourceTypes.ts";
import {
  actionOf,
  changedPaths,
  dockerNameOf,
  inputsOf,
  labelsOf,
  type PreviewStep,
  typeOf,
} from "./preview.ts";
import { lifecycleInputs, otherReason, reasonsOf } from "./reasons.ts";
import type { SettingChange } from "./settings.ts";
import { receivesNewKeys, type Summary, withHeading } from "./verdict.ts";

const onEachNode = "one on each node";

/** How many members a service has; a preview does not know how many nodes there are. */
type MemberCount = number | typeof onEachNode;

interface ServiceChange {
  readonly name: string;
  /** Like `after`, 0 if the service does not exist. */
  readonly before: MemberCount;
  readonly after: MemberCount;
  readonly outcome: "created" | "deleted" | "recreated" | "restarted" | "updated" | "untouched";
  /** How many tasks Swarm replaces at once; undefined: all. */
  readonly parallelism: number | undefined;
  readonly reasons: string[];
}

/** The change to each member service, sorted by name; empty if the members are not run by Swarm. */
export function serviceChanges(
  steps: readonly PreviewStep[],
  settings: readonly SettingChange[] = [],
): ServiceChange[] {
  const changes = steps.flatMap((step) => serviceChange(step, settings) ?? []);
  return changes.sort((a, b) => compareNames(a.name, b.name));
}

function isScaled({ outcome, before, after }: ServiceChange): boolean {
  return (outcome === "updated" || outcome === "restarted") && before !== after;
}

/** The change to a member service; undefined for any other resource. */
function serviceChange(
  step: PreviewStep,
  settings: readonly SettingChange[],
): ServiceChange | undefined {
  const action = actionOf(step);
  const group = identityOf(step)?.group;
  if (typeOf(step) !== serviceType || group === undefined || action === undefined) return undefined;
  const after = step.newState && inputsOf(step);
  const before = action === "same" ? after : step.oldState?.inputs;
  if (labelsOf(step).get(roleLabel) === appRole) return undefined;
  const paths = action === "same" ? [] : changedPaths(step);
  // Swarm compares these properties with running tasks; the others affect only later tasks.
  const causes = paths.filter((path) => /^(taskSpec|endpointSpec)\b/.test(path));
  const { parallelism } = (after?.["updateConfig"] ?? {}) as { readonly parallelism?: unknown };
  const outcomes = {
    create: "created",
    delete: "deleted",
    replace: "recreated",
    // `restarted`: Swarm replaces its tasks. `updated`: they stay.
    update: causes.length > 0 ? "restarted" : "updated",
    same: "untouched",
  } as const;
  const reasons = reasonsOf(lifecycleInputs(step) ?? inputsAt(paths), group, settings);
  return {
    name: dockerNameOf(step),
    before: memberCountOf(before),
    after: memberCountOf(after),
    outcome: outcomes[action],
    // To Swarm, 0 means no limit.
    parallelism: (typeof parallelism === "number" && parallelism) || undefined,
    reasons: reasons.length > 0 ? reasons : [otherReason],
  };
}

/** How many tasks a service has. A container is one. */
export function memberCountOf(inputs: Readonly<Record<string, unknown>> | undefined): MemberCount {
  if (inputs?.["mode"] === undefined) return inputs === undefined ? 0 : 1;
  const { replicated } = inputs["mode"] as { readonly replicated?: { readonly replicas: unknown } };
  return typeof replicated?.replicas === "number" ? replicated.replicas : onEachNode;
}

/** Path segments that carry no information. */
const wrappers = ["taskSpec", "containerSpec", "resources", "mode", "replicated"];

/** For example `image` for `taskSpec.containerSpec.image`. */
function inputsAt(paths: readonly string[]): string[] {
  return paths.map((path) => {
    const parts = path.replace(/\[.*/s, "").split(".");
    return parts.find((part) => !wrappers.includes(part)) ?? parts.at(-1)!;
  });
}

/** Undefined if the stack has no services. */
export function serviceSummary(
  steps: readonly PreviewStep[],
  settings: readonly SettingChange[] = [],
): Summary | undefined {
  const changes = serviceChanges(steps, settings);
  if (changes.length === 0) return undefined;
  const rows = changes.flatMap((change) => {
    const { name, before, after, outcome, reasons } = change;
    const members = before === after ? String(after) : `${before} → ${after}`;
    return outcome === "untouched"
      ? []
      : [[name, members, describeChange(change), reasons.join(", ")]];
  });
  const rotates = steps.some((step) => receivesNewKeys(step, keyRotationType));
  return {
    verdict: serviceVerdict(changes),
    hasChanges: rows.length > 0,
    warnings: serviceWarnings(changes),
    notes: rotates
      ? ["The gossip key rotates in the running members before their tasks are replaced."]
      : [],
    table: withHeading(["service", "members", "what happens", "why"], rows),
  };
}

function describeChange(change: ServiceChange): string {
  const replaced = `its tasks are replaced, ${paceOf([change])}`;
  if (isScaled(change))
    return change.outcome === "restarted" ? `is scaled, ${replaced}` : "is scaled";
  return {
    created: "is created",
    deleted: "is deleted",
    recreated: "is taken down and created again",
    restarted: replaced,
    updated: "is updated; its tasks stay",
    untouched: "stays",
  }[change.outcome];
}

function serviceVerdict(changes: readonly ServiceChange[]): string {
  const withOutcome = (outcome: ServiceChange["outcome"]) =>
    changes.filter((change) => change.outcome === outcome);
  const restarted = [
    ...Map.groupBy(withOutcome("restarted"), ({ parallelism }) => parallelism).values(),
  ];
  const changed = withOutcome("updated").filter((change) => !isScaled(change));
  const parts = [
    ...lifecycleClause(withOutcome("created"), "created"),
    ...lifecycleClause(withOutcome("deleted"), "deleted"),
    ...passiveClause(withOutcome("recreated"), "taken down and created again"),
    ...restarted.map((batch) => `the tasks of ${subject(batch)} are replaced, ${paceOf(batch)}`),
    ...scalingClause(changes.filter(isScaled)),
    ...passiveClause(changed, "updated"),
  ];
  if (parts.length === 0) return "No service is touched.";
  const restartsNothing = withOutcome("recreated").length + restarted.length === 0;
  const rest = [
    ...(withOutcome("untouched").length > 0 ? ["no other service is touched"] : []),
    ...(restartsNothing && withOutcome("created").length < changes.length
      ? ["nobody is restarted"]
      : []),
  ];
  return toSentence([...parts, ...rest].join("; "));
}

function paceOf([first, ...more]: readonly ServiceChange[]): string {
  if (first?.parallelism === undefined) return "all at once";
  return `at most ${first.parallelism} at a time${more.length > 0 ? " in each" : ""}`;
}

/** Warns of changes that take many members down or remove the stack. */
function serviceWarnings(changes: readonly ServiceChange[]): string[] {
  const deleted = changes.filter(({ outcome }) => outcome === "deleted");
  const staying = changes.filter(({ outcome }) => outcome !== "created" && outcome !== "deleted");
  const down = staying.filter(
    ({ outcome, parallelism }) =>
      outcome === "recreated" || (outcome === "restarted" && parallelism === undefined),
  );
  const several = down.filter(({ before }) => before !== 1);
  const ofServices = down.length === staying.length ? "" : ` of ${subject(several)}`;
  const advice = several.some(({ outcome }) => outcome === "restarted")
    ? " A number in `maxUnavailable` lets Swarm replace them a few at a time."
    : "";
  return [
    ...(deleted.length === changes.length
      ? ["All services are deleted: the cluster is removed."]
      : lifecycleClause(deleted, "deleted").map(toSentence)),
    ...(several.length > 0 ? [`All members${ofServices} are down at the same time.${advice}`] : []),
  ];
}

function lifecycleClause(changes: readonly ServiceChange[], verb: "created" | "deleted"): string[] {
  const counts = changes.map(({ before, after }) => (verb === "created" ? after : before));
  const total = totalOf(counts);
  const members = total === 0 ? [] : [`${total} ${total === 1 ? "member" : "members"}`];
  if (counts.includes(onEachNode)) members.push(onEachNode);
  return passiveClause(changes, `${verb} with ${members.join(" and ")}`);
}

function totalOf(counts: readonly MemberCount[]): number {
  return counts.filter((count) => count !== onEachNode).reduce((sum, count) => sum + count, 0);
}

function passiveClause(changes: readonly ServiceChange[], verb: string): string[] {
  if (changes.length === 0) return [];
  return [`${subject(changes)} ${changes.length === 1 ? "is" : "are"} ${verb}`];
}

function subject(changes: readonly ServiceChange[]): string {
  return changes.length === 1 ? `service ${changes[0]!.name}` : `${changes.length} services`;
}

function scalingClause(changes: readonly ServiceChange[]): string[] {
  const before = totalOf(changes.map((change) => change.before));
  const after = totalOf(changes.map((change) => change.after));
  const unit = changes.length > 1 ? " members in all" : "";
  return passiveClause(changes, `scaled from ${before} to ${after}${unit}`);
}

function toSentence(clause: string): string {
  return `${clause.slice(0, 1).toUpperCase()}${clause.slice(1)}.`;
}
