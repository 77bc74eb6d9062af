/** Plans which members leave for good, and in which order. `up` and the review both take the steps from here. */
import { UserError } from "../../system/errors.ts";
import { parseJson } from "../../system/json.ts";
import { labelIn, containerType, type Outputs } from "../../naming/resourceTypes.ts";
import { groupLabel, type Labels, roleLabel, workloadLabel } from "../../naming/labels.ts";
import { leaveResourceName } from "../../naming/names.ts";
import { compareNames } from "../../output/names.ts";
import type { Workload } from "../../settings/program/workload.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import type { Dependency } from "../containers/dependencies.ts";
import { defaultMinUptime } from "../containers/readiness.ts";
import { dataMountsIn } from "../data/groupVolumes.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { commandInputs } from "../state/commands.ts";
import { type Handover, type LeavingMember, settingOf } from "./graph.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { budgetOf, type MaxUnavailable } from "../../settings/maxUnavailable.ts";

/** The input of the command with which Pulumi deletes a joiner. States have these keys. */
export interface LeaveInput {
  readonly name: string;
  /** The number of the permit that it needs. Members with the same one leave one after the other. */
  readonly turn: number;
  readonly labels: Labels;
  /** Not used by the command: the `up` that removes the member's group finds it here. Default: it has none. */
  readonly handover?: Handover;
}

interface LeaveCommandContext extends Pick<DesiredStack, "settings"> {
  readonly labels: Labels;
  /** The names of the command resources in the state. */
  readonly recordedCommands: ReadonlySet<string>;
}

/**
 * Spreads the joiners over the permits, for the runs in which Pulumi makes the members leave, and not {@link leavingSteps}.
 *
 * @param index the joiner's position among all joiners.
 * @returns undefined if it leaves at once.
 */
export function leaveInputOf(
  { settings, labels, recordedCommands }: LeaveCommandContext,
  { id, name, container: { workload } }: PlannedMember,
  index: number,
): LeaveInput | undefined {
  const handover = handoverOf(workload, settings);
  // From the settings alone: the first `up` does not know an image's folders yet, and the next preview would add the command.
  const hasData = Object.keys(workload?.volumes ?? {}).length > 0;
  const permits = hasData || handover ? 1 : budgetOf(settings.maxUnavailable);
  // A joiner keeps its command: deleting only that would make the member leave.
  if (permits === Infinity && !recordedCommands.has(leaveResourceName(id))) return undefined;
  return { name, turn: index % permits, labels, ...(handover && { handover }) };
}

export function handoverOf(
  workload: Omit<Workload, "image" | "build"> | undefined,
  { convergenceTimeout }: Pick<ClusterSettings, "convergenceTimeout">,
): Handover | undefined {
  if (workload === undefined) return undefined;
  const { leaveCommand: command, preStopCommand } = workload;
  if (command.length + preStopCommand.length === 0) return undefined;
  const { startTimeout: timeout = convergenceTimeout, minUptime = defaultMinUptime } = workload;
  return { command, ...(preStopCommand.length > 0 && { preStopCommand }), timeout, minUptime };
}

/**
 * The joiners in the state that are no longer declared. A group's commands are those in its settings, so that a
 * mistake in them can be corrected. For a group that is gone, they are those that the last `up` has recorded.
 */
export function leavingMembers(
  { settings, recorded, extension }: Pick<DesiredStack, "settings" | "recorded" | "extension">,
  declared: ReadonlySet<string>,
): LeavingMember[] {
  const stored = commandInputs(recorded.resources, "leave") as LeaveInput[];
  const joiners = recorded.resources
    .filter(
      ({ type, outputs }) => type === containerType && labelIn(outputs, roleLabel) === "joiner",
    )
    .map(({ outputs }) => ({
      name: String(outputs["name"]),
      group: labelIn(outputs, groupLabel) ?? "",
      hasData: hasRecordedData(outputs),
      isPlain: labelIn(outputs, workloadLabel) === undefined,
      after: recordedAfter(outputs),
    }))
    .sort((a, b) => compareNames(a.name, b.name));
  const handoverIn = (group: string) => {
    const { workload } = settings.groups.find(({ name }) => name === group) ?? {};
    // Members that an earlier `up` has failed to remove have an older record than the first one.
    const first = joiners.find((joiner) => joiner.group === group)!;
    return workload
      ? handoverOf(workload, settings)
      : stored.find(({ name }) => name === first.name)?.handover;
  };
  // A failed change may have left the members of one group with different settings.
  const byGroup = Map.groupBy(joiners, ({ group }) => group);
  const afterOf = (group: string) => byGroup.get(group)?.flatMap(({ after }) => after) ?? [];
  const upstreamOf = (group: string) => {
    const found = new Set(afterOf(group));
    for (const other of found) for (const name of afterOf(other)) found.add(name);
    return [...found].filter((name) => name !== group);
  };
  const leaving = joiners
    .filter(({ name }) => !declared.has(name))
    .map(({ name, group, hasData }) => ({
      name,
      group,
      hasData,
      after: upstreamOf(group),
      handover: handoverIn(group),
    }));
  // A group in `after` whose members have no workload has had an app.
  const isRemovedApp = (group: string) =>
    byGroup.get(group)?.every(({ name, isPlain }) => isPlain && !declared.has(name)) ?? false;
  if (extension.hasPrograms) refuseStoppedApps(leaving, isRemovedApp);
  return leaving;
}

/** Whether a container in the state is that of a workload with data. Such members go one at a time. */
export function hasRecordedData(outputs: Outputs): boolean {
  return labelIn(outputs, workloadLabel) !== undefined && dataMountsIn(outputs).length > 0;
}

/** From a container's `SERF_WORKLOAD`, since a removed group has no settings. See `containers/workload.ts`. */
function recordedAfter({ envs }: Outputs): string[] {
  const prefix = "SERF_WORKLOAD=";
  const variables: unknown[] = Array.isArray(envs) ? envs : [];
  const text = variables.map(String).find((variable) => variable.startsWith(prefix)) ?? "";
  const { afterGroups = [], after } = (parseJson(text.slice(prefix.length)) ?? {}) as {
    readonly afterGroups?: readonly string[];
    readonly after?: { readonly dependencies: readonly Dependency[] };
  };
  return [...afterGroups, ...(after?.dependencies ?? []).map(({ host }) => host)];
}

/** @throws UserError if the release of the other apps would stop a removed app that a `leaveCommand` may need. */
function refuseStoppedApps(
  leaving: readonly LeavingMember[],
  isRemovedApp: (group: string) => boolean,
): void {
  for (const { name, after = [], handover } of leaving) {
    const app = handover && after.find(isRemovedApp);
    if (app === undefined) continue;
    throw new UserError(
      `The app ${app} would stop before the ${settingOf(handover!)} of ${name} has run, which has it in \`after\`. Remove ` +
        `${name} in one \`up\`, and ${app} in the next.`,
    );
  }
}

/**
 * The members that hand over their data come first, one at a time, since a command may need any other group. Among those and among the rest, a group
 * leaves before the groups in its `after`, from the highest index down. A step has as many members as there are permits, and
 * at most one with data.
 */
export function leavingSteps(
  members: readonly LeavingMember[],
  maxUnavailable: MaxUnavailable,
): LeavingMember[][] {
  // A group has more groups before it than any of those has.
  const depthOf = ({ after = [] }: LeavingMember) => after.length;
  const ordered = members.toSorted(
    (a, b) => depthOf(b) - depthOf(a) || compareNames(b.name, a.name),
  );
  const steps: LeavingMember[][] = [];
  for (const member of ordered.filter(({ handover }) => !handover)) {
    const hasRoom = (step: readonly LeavingMember[]) =>
      step.length < budgetOf(maxUnavailable) &&
      !(member.hasData && step.some(({ hasData }) => hasData));
    const lastDependent = steps.findLastIndex((step) =>
      step.some(({ after }) => after?.includes(member.group)),
    );
    const step = steps.slice(lastDependent + 1).find(hasRoom);
    if (step === undefined) steps.push([member]);
    else step.push(member);
  }
  return [...ordered.filter(({ handover }) => handover).map((member) => [member]), ...steps];
}
