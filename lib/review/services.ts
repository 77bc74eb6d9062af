/** What a preview does to the services of a stack whose members are run by Swarm. */
import { appRole, roleLabel, labelsIn } from "../naming/labels.ts";
import { compareNames } from "../serf/members.ts";
import { serviceType } from "../naming/resourceTypes.ts";
import {
  actionOf,
  changedPaths,
  engineNameOf,
  inputsOf,
  partsOf,
  type PreviewStep,
} from "./preview.ts";
import { getsOtherKeys, lostData, type Summary, tableOf } from "./verdict.ts";

const onEachNode = "one on each node";

/** How many members a service has; a preview does not know how many nodes there are. */
type Members = number | typeof onEachNode;

type ServiceChange = NonNullable<ReturnType<typeof serviceChange>>;

/** Each service of members before or after the change, by name; none if they are not run by Swarm. */
export function serviceChanges(steps: readonly PreviewStep[]): ServiceChange[] {
  const changes = steps.flatMap((step) => serviceChange(step) ?? []);
  return changes.sort((a, b) => compareNames(a.name, b.name));
}

function isScaled({ fate, before, after }: ServiceChange): boolean {
  return (fate === "updated" || fate === "restarted") && before !== after;
}

/** What is done to a service of members; undefined for anything else. */
function serviceChange(step: PreviewStep) {
  const action = actionOf(step);
  if (partsOf(step.urn).type !== serviceType || action === undefined) return undefined;
  const after = step.newState && inputsOf(step);
  const before = action === "same" ? after : step.oldState?.inputs;
  if (labelsIn(inputsOf(step)["labels"]).get(roleLabel) === appRole) return undefined;
  const paths = action === "same" ? [] : changedPaths(step);
  // What Swarm compares with a running task; the rest of a service concerns later tasks only.
  const causes = paths.filter((path) => /^(taskSpec|endpointSpec)\b/.test(path));
  const { parallelism } = (after?.["updateConfig"] ?? {}) as { readonly parallelism?: unknown };
  const fates = {
    create: "created",
    delete: "deleted",
    replace: "recreated",
    // `restarted`: Swarm replaces its tasks. `updated`: they stay.
    update: causes.length > 0 ? "restarted" : "updated",
    same: "untouched",
  } as const;
  return {
    name: engineNameOf(step),
    // 0 where there is no such service.
    before: membersOf(before),
    after: membersOf(after),
    fate: fates[action],
    // How many of its tasks Swarm replaces at once, for which 0 is no limit; undefined: all.
    parallelism: (typeof parallelism === "number" && parallelism) || undefined,
    reasons: reasonsOf(causes.length > 0 ? causes : paths),
  };
}

/** How many tasks a service has. A container is one. */
export function membersOf(inputs: Readonly<Record<string, unknown>> | undefined): Members {
  if (inputs?.["mode"] === undefined) return inputs === undefined ? 0 : 1;
  const { replicated } = inputs["mode"] as { readonly replicated?: { readonly replicas: unknown } };
  return typeof replicated?.replicas === "number" ? replicated.replicas : onEachNode;
}

/** Parts of a path that say nothing. */
const wrappers = ["taskSpec", "containerSpec", "resources", "mode", "replicated"];

/** For example `image` for `taskSpec.containerSpec.image`. */
function reasonsOf(paths: readonly string[]): string[] {
  const names = paths.map((path) => {
    const parts = path.replace(/\[.*/s, "").split(".");
    return parts.find((part) => !wrappers.includes(part)) ?? parts.at(-1)!;
  });
  return [...new Set(names)].sort();
}

/** Undefined if the stack has no services. */
export function serviceSummary(steps: readonly PreviewStep[]): Summary | undefined {
  const changes = serviceChanges(steps);
  if (changes.length === 0) return undefined;
  const rows = changes.flatMap((change) => {
    const { name, before, after, fate, reasons } = change;
    const members = before === after ? String(after) : `${before} → ${after}`;
    return fate === "untouched" ? [] : [[name, members, happening(change), reasons.join(", ")]];
  });
  const rotates = steps.some((step) => getsOtherKeys(step, "key-rotation"));
  return {
    verdict: serviceVerdict(changes),
    warnings: [...steps.flatMap(lostData), ...serviceWarnings(changes)],
    notes: rotates
      ? ["The gossip key rotates in the running members before their tasks are replaced."]
      : [],
    table: tableOf(["service", "members", "what happens", "why"], rows),
  };
}

function happening(change: ServiceChange): string {
  const replaced = `its tasks are replaced, ${paceOf([change])}`;
  if (isScaled(change)) return change.fate === "restarted" ? `is scaled, ${replaced}` : "is scaled";
  return {
    created: "is created",
    deleted: "is deleted",
    recreated: "is taken down and created again",
    restarted: replaced,
    updated: "is updated; its tasks stay",
    untouched: "stays",
  }[change.fate];
}

/** More services than these are counted and not named. */
const mostNamed = 3;

function serviceVerdict(changes: readonly ServiceChange[]): string {
  const of = (fate: ServiceChange["fate"]) => changes.filter((change) => change.fate === fate);
  const restarted = [...Map.groupBy(of("restarted"), ({ parallelism }) => parallelism).values()];
  const changed = of("updated").filter((change) => !isScaled(change));
  const parts = [
    ...comings(of("created"), "created"),
    ...comings(of("deleted"), "deleted"),
    ...does(of("recreated"), "taken down and created again"),
    ...restarted.map((some) => `the tasks of ${subject(some)} are replaced, ${paceOf(some)}`),
    ...scalings(changes.filter(isScaled)),
    ...does(changed, "updated"),
  ];
  if (parts.length === 0) return "No service is touched.";
  const isCalm = of("recreated").length + restarted.length === 0;
  const rest = [
    ...(of("untouched").length > 0 ? ["no other service is touched"] : []),
    ...(isCalm && of("created").length < changes.length ? ["nobody is restarted"] : []),
  ];
  return sentence([...parts, ...rest].join("; "));
}

function paceOf([first, ...more]: readonly ServiceChange[]): string {
  if (first?.parallelism === undefined) return "all at once";
  return `at most ${first.parallelism} at a time${more.length > 0 ? " in each" : ""}`;
}

/** What takes many members down or ends the stack; each a sentence. */
function serviceWarnings(changes: readonly ServiceChange[]): string[] {
  const deleted = changes.filter(({ fate }) => fate === "deleted");
  const staying = changes.filter(({ fate }) => fate !== "created" && fate !== "deleted");
  const down = staying.filter(
    ({ fate, parallelism }) =>
      fate === "recreated" || (fate === "restarted" && parallelism === undefined),
  );
  const several = down.filter(({ before }) => before !== 1);
  const whose = down.length === staying.length ? "" : ` of ${subject(several)}`;
  const advice = several.some(({ fate }) => fate === "restarted")
    ? " `maxUnavailable` lets Swarm replace them a few at a time."
    : "";
  return [
    ...(deleted.length === changes.length
      ? ["All services are deleted: the cluster is removed."]
      : comings(deleted, "deleted").map(sentence)),
    ...(several.length > 0 ? [`All members${whose} are down at the same time.${advice}`] : []),
  ];
}

function comings(changes: readonly ServiceChange[], verb: "created" | "deleted"): string[] {
  const groups = changes.length > mostNamed ? [changes] : changes.map((change) => [change]);
  return groups.flatMap((some) => {
    const counts = some.map(({ before, after }) => (verb === "created" ? after : before));
    const total = totalOf(counts);
    const members = total === 0 ? [] : [`${total} ${total === 1 ? "member" : "members"}`];
    if (counts.includes(onEachNode)) members.push(onEachNode);
    return does(some, `${verb} with ${members.join(" and ")}`);
  });
}

function totalOf(counts: readonly Members[]): number {
  return counts.filter((one) => one !== onEachNode).reduce((sum, one) => sum + one, 0);
}

function does(changes: readonly ServiceChange[], verb: string): string[] {
  if (changes.length === 0) return [];
  return [`${subject(changes)} ${changes.length === 1 ? "is" : "are"} ${verb}`];
}

function subject(changes: readonly ServiceChange[]): string {
  return changes.length === 1 ? `service ${changes[0]!.name}` : `${changes.length} services`;
}

function scalings(changes: readonly ServiceChange[]): string[] {
  if (changes.length > mostNamed) {
    const before = totalOf(changes.map((change) => change.before));
    const after = totalOf(changes.map((change) => change.after));
    return [`${subject(changes)} are scaled from ${before} to ${after} members in all`];
  }
  return changes.map(
    (change) => `${subject([change])} is scaled from ${change.before} to ${change.after}`,
  );
}

function sentence(clause: string): string {
  return `${clause.slice(0, 1).toUpperCase()}${clause.slice(1)}.`;
}
