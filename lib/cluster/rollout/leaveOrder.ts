/** Plans which members leave for good, and in which order. `up` and the review both take the steps from here. */
import { labelIn, containerType } from "../../naming/resourceTypes.ts";
import { groupLabel, roleLabel, workloadLabel } from "../../naming/labels.ts";
import { compareNames } from "../../serf/members.ts";
import type { Workload } from "../../settings/program/workload.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { defaultMinUptime } from "../containers/readiness.ts";
import { dataMountsIn } from "../data/groupVolumes.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { commandInputs } from "../state/recorded.ts";
import { type Handover, type LeavingMember, permitsOf } from "./graph.ts";
import type { GracefulLeaveInput } from "./leaveQueue.ts";

export function handoverOf(
  workload: Pick<Workload, "leaveCommand" | "startTimeout" | "minUptime"> | undefined,
  { convergenceTimeout }: Pick<ClusterSettings, "convergenceTimeout">,
): Handover | undefined {
  if (workload === undefined || workload.leaveCommand.length === 0) return undefined;
  const {
    leaveCommand,
    startTimeout = convergenceTimeout,
    minUptime = defaultMinUptime,
  } = workload;
  return { command: leaveCommand, timeout: startTimeout, minUptime };
}

/**
 * The joiners in the state that are no longer declared. A group's `leaveCommand` is the one in its settings, so that a
 * mistake in it can be corrected. For a group that is gone, it is the one that the last `up` has recorded.
 */
export function leavingMembers(
  { settings, recorded }: Pick<DesiredStack, "settings" | "recorded">,
  declared: ReadonlySet<string>,
): LeavingMember[] {
  const stored = commandInputs(
    recorded.resources,
    /:Command::.+-departure$/,
  ) as GracefulLeaveInput[];
  const joiners = recorded.resources
    .filter(
      ({ type, outputs }) => type === containerType && labelIn(outputs, roleLabel) === "joiner",
    )
    .map(({ outputs }) => ({
      name: String(outputs["name"]),
      group: labelIn(outputs, groupLabel) ?? "",
      hasData: labelIn(outputs, workloadLabel) !== undefined && dataMountsIn(outputs).length > 0,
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
  return joiners
    .filter(({ name }) => !declared.has(name))
    .map((joiner) => ({ ...joiner, handover: handoverIn(joiner.group) }));
}

/**
 * Members leave from the highest index down, as many at once as there are permits. Of those with data or a `leaveCommand`
 * only one leaves at a time. Those with a command come first, since it may need the other groups.
 */
export function leavingSteps(
  members: readonly LeavingMember[],
  maxUnavailable: number | undefined,
): LeavingMember[][] {
  const isSerial = ({ hasData, handover }: LeavingMember) => hasData || handover !== undefined;
  const hasRoom = (step: readonly LeavingMember[], member: LeavingMember) =>
    step.length < permitsOf(false, maxUnavailable) && !(isSerial(member) && step.some(isSerial));
  const rankOf = ({ handover }: LeavingMember) => (handover ? 0 : 1);
  const ordered = members.toSorted((a, b) => rankOf(a) - rankOf(b) || compareNames(b.name, a.name));
  const steps: LeavingMember[][] = [];
  for (const member of ordered) {
    const step = steps.find((step) => hasRoom(step, member));
    if (step === undefined) steps.push([member]);
    else step.push(member);
  }
  return steps;
}
