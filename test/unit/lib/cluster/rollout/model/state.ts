/** Pulumi's state in the model. */
import { containerArgs, containerLabels } from "../../../../../../lib/cluster/containers/args.ts";
import { describeContainer } from "../../../../../../lib/cluster/containers/description.ts";
import type { PlannedMember } from "../../../../../../lib/cluster/plan/agents.ts";
import type { LeaveInput } from "../../../../../../lib/cluster/rollout/leaveOrder.ts";
import { hasPreStopCommand } from "../../../../../../lib/cluster/rollout/preStop.ts";
import { leaveResourceName, stopResourceName } from "../../../../../../lib/naming/names.ts";
import {
  commandType,
  containerType,
  memberEventsType,
  type RecordedResource,
} from "../../../../../../lib/naming/resourceTypes.ts";
import type { GroupEvents } from "../../../../../../lib/cluster/plan/events.ts";
import { labels, type Version } from "./config.ts";

export interface RecordedMember {
  readonly member: PlannedMember;
  readonly containerId: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly version: Version;
  readonly leave: LeaveInput | undefined;
}

export function urnOf(type: string, name: string): string {
  const parent = name === "seed" ? "serf:cluster:Seed" : "serf:cluster:Joiners";
  return `urn:pulumi:test::serf::${parent}$${type}::${name}`;
}

export function labelsOf({ group, container }: PlannedMember, generation: string) {
  const role = group === "seed" ? "seed" : "joiner";
  const marks = { role, group, generation, engine: undefined } as const;
  return containerLabels(labels, describeContainer(container), marks);
}

/** The command that confirms the declared events. */
export function eventsResource(groups: readonly GroupEvents[]): RecordedResource {
  const urn = `urn:pulumi:test::serf::${memberEventsType}$${commandType}::events`;
  return { urn, type: commandType, outputs: { stdin: JSON.stringify({ groups }) } };
}

export function resourcesOf(recorded: RecordedMember): RecordedResource[] {
  const { member, containerId: id, labels, leave } = recorded;
  const description = describeContainer(member.container);
  const args = containerArgs(member.name, description, labels);
  const resource = (type: string, name: string, outputs: Record<string, unknown>) => ({
    urn: urnOf(type, name),
    type,
    outputs,
  });
  return [
    resource(containerType, member.id, { ...args, envs: description.environment, id }),
    ...(hasPreStopCommand(member) ? [resource(commandType, stopResourceName(member.id), {})] : []),
    ...(leave
      ? [resource(commandType, leaveResourceName(member.id), { stdin: JSON.stringify(leave) })]
      : []),
  ];
}
