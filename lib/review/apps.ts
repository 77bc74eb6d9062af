/** What a preview does to the apps; each a sentence. */
import { entryOf } from "../apps/dataGuard.ts";
import { irreversibleNote } from "../apps/releaseOutcome.ts";
import { unreleasedIn } from "../apps/unreleased.ts";
import { isMap } from "../host/json.ts";
import {
  appLabel,
  appRole,
  engineLabel,
  groupLabel,
  jobRole,
  labelsIn,
  portRole,
  releaseRole,
  roleLabel,
  stopFirstLabel,
} from "../naming/labels.ts";
import { containerType, serviceType } from "../naming/resourceTypes.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import {
  type Action,
  actionOf,
  inputsOf,
  isHidden,
  messagesOf,
  partsOf,
  type Preview,
  type PreviewStep,
} from "./preview.ts";
import { membersOf } from "./services.ts";

interface InstanceChange {
  /** `renew`: with volumes, or with `stopFirst`, two cannot run at the same time. */
  readonly action: Action | "renew" | undefined;
  readonly count: number;
  readonly role: string | undefined;
  readonly group: string;
  /** How the version changes, as the end of a sentence; empty if it stays. */
  readonly version: string;
  /** Whether a container with volumes is replaced. Default: no. */
  readonly hasData?: boolean;
}

/** What happens to instances, by what is done to their containers. */
const fates = [
  ["create", "starts", "start"],
  ["replace", "is replaced by a new one that answers", "are replaced by new ones that answer"],
  ["renew", "stops before a new one starts", "end before new ones start"],
  ["delete", "ends", "end"],
] as const;

/**
 * The steps as the site experiences them. After a failed `up` the state has containers that never served. To Pulumi they
 * are unchanged, but the next release switches to them, from the containers that are still waiting for their deletion.
 */
export function stepsSinceRelease(preview: Preview): PreviewStep[] {
  const { steps = [] } = preview;
  const unreleased = unreleasedIn(messagesOf(preview));
  const isUnreleased = (step: PreviewStep) =>
    partsOf(step.urn).type === containerType && unreleased.has(instanceOf(step));
  const groups = new Set(steps.filter(isUnreleased).map((step) => labelsOf(step).get(groupLabel)));
  return steps.map((step) => {
    const action = actionOf(step);
    if (action === undefined || action === "delete") return step;
    const labels = labelsOf(step);
    if (labels.get(roleLabel) === releaseRole && groups.has(labels.get(groupLabel))) {
      return { ...step, op: "replace" };
    }
    if (!isUnreleased(step)) return step;
    const id = unreleased.get(instanceOf(step));
    const serving = steps.find(({ oldState }) => id !== undefined && oldState?.id?.startsWith(id));
    const { oldState = step.oldState } = serving ?? {};
    return { ...step, op: id === undefined ? "create" : "replace", ...(oldState && { oldState }) };
  });
}

/** For example `web-1` for the container `web-1-app`. */
function instanceOf({ urn }: PreviewStep): string {
  return /^(.*)-app$/.exec(partsOf(urn).name)?.[1] ?? "";
}

function labelsOf(step: PreviewStep): ReadonlyMap<string, string> {
  return labelsIn(inputsOf(step)["labels"]);
}

export function appNotes(steps: readonly PreviewStep[]): string[] {
  const changes = steps.flatMap(instancesIn);
  const apps = changes.filter(({ role }) => role === appRole);
  const sentences = [...Map.groupBy(apps, ({ group }) => group)].flatMap(([group, own]) => {
    const parts = fates.flatMap(([action, one, many]) => {
      const such = own.filter((app) => app.action === action);
      const count = such.reduce((sum, app) => sum + app.count, 0);
      if (count === 0) return [];
      return [count === 1 ? `1 instance ${one}` : `${count} instances ${many}`];
    });
    if (parts.length === 0) return [];
    const version = own.map((app) => app.version).find(Boolean) ?? "";
    const isPrepared = changes.some(
      ({ action, role, ...other }) =>
        role === releaseRole &&
        other.group === group &&
        (action === "create" || action === "replace"),
    );
    const first = isPrepared ? ", after its command `release`" : "";
    const hasData = own.some((app) => app.hasData && app.count > 0);
    return [
      `The app of ${group}: ${parts.join(", ")}${version}${first}.`,
      ...(hasData ? [irreversibleNote(group)] : []),
    ];
  });
  return [...sentences, ...balancerNotes(changes)];
}

/** What takes the site off, or lets an app start without its data; each a sentence. */
export function siteWarnings(steps: readonly PreviewStep[], isUnderMaintenance = false): string[] {
  const balancers = steps
    .flatMap(instancesIn)
    .filter(({ count, role, group }) => count > 0 && group === balancerGroup && role !== portRole);
  const isTakenOut = balancers.length > 0 && balancers.every(({ action }) => action === "delete");
  return [
    ...(isTakenOut ? ["The balancer is removed: the site goes down."] : []),
    ...(isUnderMaintenance && balancers.length > 0 && !isTakenOut
      ? ["Every request gets the maintenance page while `balancer.maintenance` is true."]
      : []),
    ...new Set(steps.flatMap(leftData)),
  ];
}

/** The folders whose data an app leaves in another volume, or on another engine. */
function leftData(step: PreviewStep): string[] {
  const { urn, op, oldState, newState } = step;
  if (partsOf(urn).type !== containerType || op !== "replace") return [];
  const labels = labelsOf(step);
  if (![appRole, jobRole].includes(labels.get(roleLabel) ?? "")) return [];
  const former = labelsIn(oldState?.inputs?.["labels"]).get(engineLabel);
  const isMoved = former !== undefined && !isHidden(former) && former !== labels.get(engineLabel);
  const volumes = new Map(volumesIn(newState));
  return volumesIn(oldState).flatMap(([path, name]) => {
    const next = volumes.get(path);
    if (next === undefined || [next, name, path].some(isHidden)) return [];
    if (next === name && !isMoved) return [];
    const where = isMoved ? `on the engine ${former}` : `in the volume ${name}`;
    return [
      `The app of ${groupOf(step, labels)} starts without its data in ${path}, which stays ${where}.`,
    ];
  });
}

function groupOf({ urn }: PreviewStep, labels: ReadonlyMap<string, string>): string {
  const group = labels.get(groupLabel);
  return group === undefined || isHidden(group) ? partsOf(urn).name : group;
}

function volumesIn(state: PreviewStep["oldState"]): [string, string][] {
  const volumes: unknown = state?.inputs?.["volumes"];
  // The volumes depend on the image, so a preview does not know them before that is built or pulled.
  if (!Array.isArray(volumes)) return [];
  return volumes
    .filter(isMap)
    .map(({ containerPath, volumeName }) => [String(containerPath), String(volumeName)]);
}

/** What happens to the balancers, and to the containers that hold the host's ports for several of them. */
function balancerNotes(changes: readonly InstanceChange[]): string[] {
  const own = changes.filter(({ group }) => group === balancerGroup);
  const ports = own.filter(({ role }) => role === portRole);
  // All members have volumes.
  const areReplaced = (some: readonly InstanceChange[]) =>
    some.some(({ action }) => action === "replace" || action === "renew");
  const notes = areReplaced(ports)
    ? ["The ports of the balancers are reopened: requests fail for a second or two."]
    : [];
  if (!areReplaced(own.filter((one) => !ports.includes(one)))) return notes;
  if (ports.length === 0) {
    return ["The balancer is replaced: for a second or two it takes no requests."];
  }
  return [
    ...notes,
    ports.every(({ action }) => action === "create" || action === "delete")
      ? "The ports of the balancer change hands, since `balancer.count` has changed: for up to ten seconds it takes no requests."
      : "The balancers are replaced one after the other, and no request fails.",
  ];
}

/** What a step does to a container, or to the tasks of a service. */
function instancesIn(step: PreviewStep): InstanceChange[] {
  if (![containerType, serviceType].includes(partsOf(step.urn).type)) return [];
  const states = [step.oldState?.inputs, step.newState && inputsOf(step)];
  const [before, after] = states.map((inputs) => labelsIn(inputs?.["labels"]));
  const labels = after!.size > 0 ? after! : before!;
  const [old, fresh] = [before, after].map((one) => one!.get(appLabel));
  const isOtherVersion = old && fresh && old !== fresh && ![old, fresh].some(isHidden);
  const version = isOtherVersion ? `, from ${old} to ${fresh}` : "";
  const [had, has] = states.map((inputs) => Number(membersOf(inputs))) as [number, number];
  const action = actionOf(step);
  const change = { role: labels.get(roleLabel), group: groupOf(step, labels), version };
  if (action !== "replace") return [{ ...change, action, count: action === "delete" ? had : has }];
  // A shared volume lets the old and the new container run side by side.
  const hasData = volumesIn(step.oldState).some(
    ([, name]) => !entryOf(name, change.group).isShared,
  );
  const isRenewed = labels.has(stopFirstLabel) || hasData;
  return [
    { ...change, hasData, action: isRenewed ? "renew" : action, count: Math.min(had, has) },
    { ...change, action: has > had ? "create" : "delete", count: Math.abs(has - had) },
  ];
}
