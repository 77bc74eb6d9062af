/** Describes the effect of a preview on the apps, in sentences. */
import { recordedData } from "../cluster/containers/volumes.ts";
import { entryOf } from "../cluster/data/detachedVolumes.ts";
import { irreversibleNote } from "../apps/release/outcome.ts";
import {
  appLabel,
  appRole,
  groupLabel,
  portProxyRole,
  projectLabel,
  proxyRole,
  releaseRole,
  roleLabel,
  schedulerRole,
  stackLabel,
  stopFirstLabel,
} from "../naming/labels.ts";
import { instanceResource, namesOf } from "../naming/names.ts";
import { containerType, serviceType } from "../naming/resourceTypes.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import { abandonedDataWarnings, mountsIn, unusedDataNote } from "./data.ts";
import { factsOf } from "./facts.ts";
import {
  type Action,
  actionOf,
  groupOf,
  inputsOf,
  isHidden,
  labelsOf,
  nameOf,
  type Preview,
  type PreviewStep,
  previousLabelsOf,
  typeOf,
} from "./preview.ts";
import { memberCountOf } from "./services.ts";

interface InstanceChange {
  /** `renew`: the old instance stops before the new one starts, because it has volumes or `stopFirst`. */
  readonly action: Action | "renew" | undefined;
  readonly count: number;
  readonly role: string | undefined;
  readonly group: string;
  /** How the version changes, as the end of a sentence; empty if it stays. */
  readonly version: string;
  /** Whether the old container has data, and stops first. Default: no. */
  readonly takesOverData?: boolean;
  /** Whether the container is the proxy of one of its group's aliases. */
  readonly isAlias: boolean;
}

/** The singular and plural wording for each action on an instance's container. */
const actionPhrases = [
  ["create", "starts", "start"],
  ["replace", "is replaced once a new one is healthy", "are replaced once new ones are healthy"],
  ["renew", "stops before a new one starts", "stop before new ones start"],
  ["delete", "stops", "stop"],
] as const;

/**
 * The steps relative to the release that is serving. After a failed `up`, the state has containers that never served.
 * Pulumi considers them unchanged, but the next release switches traffic to them from the containers that are still
 * pending deletion.
 */
export function stepsSinceRelease(preview: Preview): PreviewStep[] {
  const { steps = [] } = preview;
  const unreleased = new Map(
    factsOf(preview, "unreleased").map(({ instance, released }) => [
      instanceResource(instance),
      released,
    ]),
  );
  const isUnreleased = (step: PreviewStep) =>
    typeOf(step) === containerType && unreleased.has(nameOf(step));
  const groups = new Set(steps.filter(isUnreleased).map((step) => labelsOf(step).get(groupLabel)));
  return steps.map((step) => {
    const action = actionOf(step);
    if (action === undefined || action === "delete") return step;
    const labels = labelsOf(step);
    if (labels.get(roleLabel) === releaseRole && groups.has(labels.get(groupLabel))) {
      return { ...step, op: "replace" };
    }
    if (!isUnreleased(step)) return step;
    const id = unreleased.get(nameOf(step));
    const serving = steps.find(({ oldState }) => id !== undefined && oldState?.id === id);
    const { oldState = step.oldState } = serving ?? {};
    return { ...step, op: id === undefined ? "create" : "replace", ...(oldState && { oldState }) };
  });
}

/** @param stopping the groups that stop first, although their containers do not show it. Default: none. */
export function appReviewNotes(
  steps: readonly PreviewStep[],
  stopping: readonly string[] = [],
): string[] {
  const changes = steps.flatMap((step) => instancesIn(step, stopping));
  const apps = changes.filter(({ role }) => role === appRole);
  const releases = changes.filter(
    ({ role, action }) => role === releaseRole && (action === "create" || action === "replace"),
  );
  const sentences = [...Map.groupBy(apps, ({ group }) => group)].flatMap(
    ([group, groupChanges]) => {
      const parts = actionPhrases.flatMap(([action, singular, plural]) => {
        const matching = groupChanges.filter((app) => app.action === action);
        const count = matching.reduce((sum, app) => sum + app.count, 0);
        if (count === 0) return [];
        return [count === 1 ? `1 instance ${singular}` : `${count} instances ${plural}`];
      });
      if (parts.length === 0) return [];
      const version = groupChanges.map((app) => app.version).find(Boolean) ?? "";
      const runsRelease = releases.some((release) => release.group === group);
      const releaseClause = runsRelease ? ", after its command `release`" : "";
      const takesOverData = groupChanges.some((app) => app.takesOverData && app.count > 0);
      return [
        `The app of ${group}: ${parts.join(", ")}${version}${releaseClause}.`,
        ...(takesOverData ? [irreversibleNote(group)] : []),
      ];
    },
  );
  return [
    ...sentences,
    ...unusedDataNotes(steps),
    ...supportNotes(changes),
    ...balancerNotes(changes),
  ];
}

/** Names what is interrupted by a change of a group's proxy or of the scheduler, whether or not instances change. */
function supportNotes(changes: readonly InstanceChange[]): string[] {
  const groupsWith = (role: string, action: Action) =>
    new Set(
      changes
        // An alias comes and goes without an interruption.
        .filter(({ isAlias }) => !isAlias || action === "replace")
        .filter((change) => change.role === role && change.action === action && change.count > 0)
        .map(({ group }) => group),
    );
  // A proxy's name has its network and its engine.
  const deleted = groupsWith(proxyRole, "delete");
  const moved = [...groupsWith(proxyRole, "create")].filter((group) => deleted.has(group));
  return [
    ...[...groupsWith(proxyRole, "replace")].map(
      (group) =>
        `The proxy of ${group} is replaced: for a few seconds its names and \`ports\` are unreachable, and their open connections are reset.`,
    ),
    ...moved.map(
      (group) =>
        `The proxy of ${group} moves: the group gets another address, and may be unreachable until its new instances are healthy.`,
    ),
    ...(groupsWith(schedulerRole, "replace").size > 0
      ? ["The job scheduler is replaced: a job that is due in those seconds may be missed."]
      : []),
  ];
}

/** Names the volumes of each app that is removed, since it may have been renamed in a way that cannot be recognized. */
function unusedDataNotes(steps: readonly PreviewStep[]): string[] {
  const instances = steps.filter(
    (step) => typeOf(step) === containerType && labelsOf(step).get(roleLabel) === appRole,
  );
  const byGroup = Map.groupBy(instances, (step) => groupOf(step, labelsOf(step)));
  return [...byGroup]
    .filter(([, groupSteps]) => groupSteps.every(({ op }) => op === "delete"))
    .flatMap(([group, groupSteps]) => unusedDataNote(group, groupSteps, steps));
}

/** Warns of changes that take the site down or start an app or a workload without its data. */
export function siteWarnings(steps: readonly PreviewStep[], isUnderMaintenance = false): string[] {
  const balancers = steps
    .flatMap((step) => instancesIn(step))
    .filter(
      ({ count, role, group }) => count > 0 && group === balancerGroup && role !== portProxyRole,
    );
  const isRemoved = balancers.length > 0 && balancers.every(({ action }) => action === "delete");
  return [
    ...(isRemoved ? ["The balancer is removed: the site goes down."] : []),
    ...(isUnderMaintenance && balancers.length > 0 && !isRemoved
      ? ["Every request gets the maintenance page while `balancer.maintenance` is true."]
      : []),
    ...new Set(steps.flatMap(abandonedDataWarnings)),
  ];
}

/** Describes what happens to the balancers and, if there are several, to their port proxies. */
function balancerNotes(changes: readonly InstanceChange[]): string[] {
  const balancerChanges = changes.filter(({ group }) => group === balancerGroup);
  const portProxies = balancerChanges.filter(({ role }) => role === portProxyRole);
  // All members have volumes.
  const areReplaced = (candidates: readonly InstanceChange[]) =>
    candidates.some(({ action }) => action === "replace" || action === "renew");
  const notes = areReplaced(portProxies)
    ? ["The ports of the balancers are reopened: requests fail for a few seconds."]
    : [];
  if (!areReplaced(balancerChanges.filter((change) => !portProxies.includes(change)))) return notes;
  if (portProxies.length === 0) {
    return ["The balancer is replaced: for a few seconds it takes no requests."];
  }
  // The previous port proxies serve meanwhile, and can miss the balancer that is up.
  if (areReplaced(portProxies))
    return ["The balancers are replaced one after the other, and requests may fail.", ...notes];
  return [
    portProxies.every(({ action }) => action === "create" || action === "delete")
      ? "The ports of the balancer change hands, since `balancer.count` has changed: for up to ten seconds it takes no requests."
      : "The balancers are replaced one after the other, so the site stays up.",
  ];
}

/** What a step does to a container, or to the tasks of a service. */
function instancesIn(step: PreviewStep, stopping: readonly string[] = []): InstanceChange[] {
  if (![containerType, serviceType].includes(typeOf(step))) return [];
  const states = [step.oldState?.inputs, step.newState && inputsOf(step)];
  const labels = labelsOf(step);
  const [from, to] = [previousLabelsOf(step).get(appLabel), labels.get(appLabel)];
  const isOtherVersion = from && to && from !== to && ![from, to].some(isHidden);
  const version = isOtherVersion ? `, from ${from} to ${to}` : "";
  const [countBefore = 0, countAfter = 0] = states.map((inputs) => Number(memberCountOf(inputs)));
  const action = actionOf(step);
  const role = labels.get(roleLabel);
  // A proxy's command is `serve GROUP [ALIAS]`.
  const { command } = inputsOf(step);
  const isAlias = role === proxyRole && Array.isArray(command) && command.length > 2;
  const change = { role, group: groupOf(step, labels), version, isAlias };
  if (action !== "replace")
    return [{ ...change, action, count: action === "delete" ? countBefore : countAfter }];
  // A shared volume lets the old and the new container run side by side.
  const { prefix } = namesOf(labels.get(projectLabel) ?? "", labels.get(stackLabel) ?? "");
  const owner = { group: change.group, stackPrefix: `${prefix}-` };
  const hasOwnVolume = mountsIn(step.oldState).some(({ name }) => !entryOf(name, owner).isShared);
  const isRenewed = labels.has(stopFirstLabel) || hasOwnVolume || stopping.includes(change.group);
  const takesOverData = isRenewed && recordedData(step.oldState?.inputs ?? {}).length > 0;
  const kept = Math.min(countBefore, countAfter);
  return [
    { ...change, action: isRenewed ? "renew" : action, count: kept, takesOverData },
    { ...change, action: "create", count: countAfter - kept },
    { ...change, action: "delete", count: countBefore - kept },
  ];
}
