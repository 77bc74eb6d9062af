/** Builds the graph of a change from the members that the program has declared. */
import { UserError } from "../../system/errors.ts";
import { containerType, recordedContainer } from "../../naming/resourceTypes.ts";
import { isLeftOut, matchesUrn, type PulumiCommand } from "../../pulumi/pulumiCommand.ts";
import { runningHostAgent } from "../../serf/process.ts";
import { startArguments } from "../../serf/start.ts";
import { hasEngineList } from "../../settings/engines.ts";
import { eventsOf, runTimeOf } from "../../settings/groupEvents.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import type { Workload } from "../../settings/program/workload.ts";
import { type PortArgs, recordedPortsOf } from "../containers/ports.ts";
import { defaultMinUptime, readyTimeouts } from "../containers/readiness.ts";
import { anonymousVolumesOf } from "../../migrations/anonymousVolumes.ts";
import type { Generations } from "../observe/generations.ts";
import { containersOf, type PlannedMember, specOf } from "../plan/agents.ts";
import { hasRecordedData, leavingMembers, leavingSteps } from "./leaveOrder.ts";
import { select } from "../state/resources.ts";
import type { DesiredStack } from "../desiredStack.ts";
import {
  type Graph,
  type GraphGroup,
  type GraphMember,
  type GraphTask,
  inStages,
  type LeavingMember,
  permitsOf,
  settingOf,
} from "./graph.ts";
import { hasBudget } from "../../settings/maxUnavailable.ts";
import { isCanaryOf } from "../events/declared.ts";
import { declaredEventsOf } from "../plan/events.ts";
import { rollableLimit } from "../../migrations/busyboxMembers.ts";
import type { StackData } from "../data/stackData.ts";
import { hasProvenEdits, isReverted } from "./reverts.ts";

export interface ChangeInput extends Pick<
  DesiredStack,
  "settings" | "names" | "nameOf" | "agents" | "extension" | "recorded"
> {
  readonly generations: Generations;
  /** Default: no member starts on empty volumes. */
  readonly data?: Pick<StackData, "startsEmpty">;
  /** Whether the joiners wait for the seed's container even in a rolling change. Default: false. */
  readonly startsWithSeed?: boolean;
  /** Default: it names no resources. */
  readonly command?: PulumiCommand;
}

/** The convergence check that apps wait for. The space keeps such names apart from those of groups. */
export const agentsCheck = "agents check";
/** What follows all else: the last step of the events, and in a stack with a start order a second convergence check. */
export const finalCheck = "final check";

/** Only a member's present container shows whether it has data in a folder of its image. */
function hasData({ generations }: ChangeInput, { name, container }: PlannedMember): boolean {
  const { workload } = container;
  if (workload === undefined) return false;
  const found = generations.container(name);
  const scratch = scratchFolders(workload);
  return (
    Object.keys(workload.volumes).length > 0 ||
    hasRecordedData(recordedContainer(generations.recorded.resources, name)) ||
    (found ? anonymousVolumesOf(found) : []).some(({ path }) => !scratch.includes(path))
  );
}

/** Whether the state's container of a member stays as it is. */
export function keepsContainer(
  { recorded, generations }: Pick<ChangeInput, "recorded" | "generations">,
  { name, container, engine }: PlannedMember,
): boolean {
  return (
    recorded.specs.get(name) === specOf(container) &&
    recorded.containers.get(name) === generations.ofContainer(name) &&
    recorded.engines.get(name)?.name === engine
  );
}

/** Whether workloads start in an order with apps or with each other. They then follow the other members, which apps need. */
export function hasStartOrder({
  agents,
  extension,
}: Pick<ChangeInput, "agents" | "extension">): boolean {
  const workloads = agents.joiners.flatMap(({ container }) => container.workload ?? []);
  return workloads.some(({ after }) => after.length > 0 || extension.hasPrograms);
}

/** Whether the seed is replaced after the joiners, which then cannot depend on its container. */
export function isSeedLast(
  { settings, generations, startsWithSeed }: ChangeInput,
  { name, container }: PlannedMember,
): boolean {
  if (startsWithSeed) return false;
  return hasBudget(settings.maxUnavailable) && generations.isReplaced(name, specOf(container));
}

/** @param layerTasks they follow {@link agentsCheck}. */
export function planGraph(
  input: ChangeInput,
  members: readonly PlannedMember[],
  layerTasks: readonly GraphTask[] = [],
): Graph {
  const { settings, agents, generations } = input;
  const timeouts = readyTimeouts(settings);
  const seed = members.find(({ group }) => group === "seed")!;
  const planned = [...Map.groupBy(members, ({ group }) => group)].map(
    ([name, own]): Omit<GraphGroup, "stage"> => {
      const { container, whyNotReady } = own[0]!;
      const { workload } = container;
      const hasGroupData = own.some((member) => hasData(input, member));
      return {
        // In `after`, the name of a group with an app stands for the app.
        name: workload || name === "seed" || name === "host" ? name : `${name} members`,
        members: own.map((member) => planMember(input, member)),
        hasWorkload: workload !== undefined,
        hasEvents: eventsOf(settings, name).length > 0,
        hasData: hasGroupData,
        isSerial:
          hasGroupData ||
          whyNotReady !== undefined ||
          (own.length > 1 && own.some(({ name }) => generations.isSilent(name))) ||
          Boolean(workload?.preStopCommand.length),
        after: upstreamOf(input, own, seed),
        timeout:
          timeouts[name] ?? settings.convergenceTimeout + runTimeOf(eventsOf(settings, name)),
        ...(workload && {
          minUptime: workload.minUptime ?? defaultMinUptime,
          isReverted: isReverted(own, generations),
          hasProvenEdits: hasProvenEdits(input, name),
        }),
      };
    },
  );
  const ordered = planned.map((group) =>
    group.name === "host"
      ? { ...group, after: [...group.after, ...beforeHosts(input, planned)] }
      : group,
  );
  const groups = inStages(ordered, hasEngineList(settings) && agents.hosts.length > 0);
  const namesOf = (nodes: readonly GraphTask[]) => nodes.map(({ name }) => name);
  const isOrdered = hasStartOrder(input);
  const tasks = [
    {
      name: agentsCheck,
      after: namesOf(groups.filter(({ hasWorkload }) => !hasWorkload || !isOrdered)),
    },
    ...layerTasks.map((task) => ({
      ...task,
      after: [agentsCheck, ...task.after],
      isRepair: hasDownApp(input, task),
    })),
  ];
  tasks.push({ name: finalCheck, after: namesOf([...groups, ...tasks]) });
  const maxUnavailable = rollableLimit(settings.maxUnavailable, input.recorded.resources);
  const leaving = leavingSteps(leavingAtTheEnd(input, members, groups), maxUnavailable);
  return { maxUnavailable, groups, tasks, leaving };
}

function hasDownApp({ generations, recorded }: ChangeInput, { starts = [] }: GraphTask): boolean {
  return starts
    .flatMap((group) => select(recorded.resources, { type: containerType, role: "app", group }))
    .some(({ outputs }) => !generations.runs(String(outputs["name"])));
}

/**
 * A member that gives its host port to a new one stops earlier.
 *
 * @throws UserError if a member would thus be stopped before its `leaveCommand` has run.
 */
function leavingAtTheEnd(
  input: ChangeInput,
  members: readonly PlannedMember[],
  groups: readonly GraphGroup[],
): LeavingMember[] {
  const leaving = leavingMembers(input, new Set(members.map(({ name }) => name)));
  for (const { name, container } of members) {
    const holders = portHolders(input.generations, container.workload?.ports ?? []);
    const holder = leaving.find((member) => member.handover && holders.includes(member.name));
    if (holder === undefined) continue;
    throw new UserError(
      `${name} takes a host port of ${holder.name}, which would stop before its ${settingOf(holder.handover!)} has run. Remove ` +
        `${holder.name} in one \`up\`, and give the port to ${name} in the next.`,
    );
  }
  refuseNewSubnet(input, leaving);
  const displaced = groups.flatMap(({ members }) =>
    members.flatMap(({ displaces = [] }) => displaces),
  );
  const { generations } = input;
  return leaving
    .filter(({ name }) => !displaced.includes(name))
    .map((member) => ({
      ...member,
      isGone: !generations.isOffline && !generations.container(member.name),
    }));
}

/** Pulumi deletes all members before it replaces their network, also those that are still to hand over their data. */
function refuseNewSubnet(
  { settings, recorded, generations }: ChangeInput,
  leaving: readonly LeavingMember[],
): void {
  const { subnet = settings.subnet.cidr } = recorded.allocation;
  const member = leaving.find(
    ({ name, handover }) => handover?.command.length && generations.runs(name),
  );
  if (subnet === settings.subnet.cidr || member === undefined) return;
  throw new UserError(
    `subnet is ${settings.subnet.cidr} instead of ${subnet}, so ${member.name} would stop before its leaveCommand has ` +
      "run. Remove the member in one `up`, and change the subnet in the next.",
  );
}

/** It must have all that Pulumi makes a group wait for, or a permit could go to a member that cannot use it. */
function upstreamOf(
  input: ChangeInput,
  members: readonly PlannedMember[],
  seed: PlannedMember,
): string[] {
  const { settings, agents, generations } = input;
  const { group, container } = members[0]!;
  const { workload } = container;
  if (group === "seed" || (group === "host" && agents.isHostFirst)) return [];
  const needsNewPort =
    group === "host" &&
    !hasEngineList(settings) &&
    generations.recorded.endpoint !== agents.endpoint;
  // With a budget the stages give that order, and let a member that is down come back before the others go.
  const isStaged =
    hasBudget(settings.maxUnavailable) && members.some(({ name }) => generations.runs(name));
  return [
    ...(needsNewPort || !isSeedLast(input, seed) ? ["seed"] : []),
    ...(workload && !isStaged && hasStartOrder(input) ? [agentsCheck] : []),
    ...(workload?.after ?? []),
  ];
}

/**
 * Without a budget, Pulumi makes the host agents of several engines wait for the joiners; see `EngineHosts`. A group that
 * stops at a failed member would keep them waiting for ever, unless the schedule knows of that.
 */
function beforeHosts(input: ChangeInput, groups: readonly Omit<GraphGroup, "stage">[]): string[] {
  const { settings, agents } = input;
  if (!hasEngineList(settings) || hasBudget(settings.maxUnavailable) || agents.isHostFirst)
    return [];
  return groups
    .filter(({ name }) => name !== "seed" && name !== "host")
    .filter(({ hasWorkload }) => !hasWorkload || !hasStartOrder(input))
    .filter((group) => permitsOf(group, settings.maxUnavailable) !== Infinity)
    .filter(({ members }) => members.some(({ isNew }) => !isNew))
    .map(({ name }) => name);
}

function planMember(
  input: ChangeInput,
  { id, name, group, container }: PlannedMember,
): GraphMember {
  const { agents, generations, names, recorded, command } = input;
  const found = generations.container(name);
  // The host agent may move between a process and a container.
  const hostProcess = group === "host" ? runningHostAgent(names.hostAgentDir) : undefined;
  const isProcess = group === "host" && agents.isHostProcess;
  const isUpToDate = isProcess
    ? hostProcess?.isAsStarted({
        args: startArguments(container),
        options: container.options,
        generation: generations.ofHostProcess,
        image: agents.seed.container.image,
      })
    : generations.runs(name) && !generations.isReplaced(name, specOf(container));
  const isRecorded = isProcess
    ? generations.recorded.hostProcess !== undefined
    : generations.runs(name);
  const isNew = generations.isOffline ? !isRecorded : !found && !hostProcess;
  const displaces = isNew ? portHolders(generations, container.workload?.ports ?? []) : [];
  const containers = isProcess ? [] : select(recorded.resources, { type: containerType });
  const urn = containers.find(({ outputs }) => outputs["name"] === name)?.urn;
  const isForced =
    urn !== undefined && command?.replaced.some((pattern) => matchesUrn(pattern, urn));
  return {
    name,
    isNew: isNew && displaces.length === 0,
    isAdded: isNew && !isRecorded && !generations.recorded.containers.has(name),
    isExpected: !isUpToDate || Boolean(isForced),
    isSkipped: command !== undefined && isLeftOut(command, id, urn),
    isBehind: generations.runs(name) && !generations.hasReportedSettings(name),
    isCanary: declaredEventsOf(input, group).some((event) => isCanaryOf(name, event)),
    startsEmpty: container.workload?.joinFirst === false && input.data?.startsEmpty(name) === true,
    hasPreStopCommand: Boolean(container.workload?.preStopCommand.length),
    createdAt: found?.created,
    wasPaused: found?.state === "paused",
    wasStopped: found !== undefined && !found.isRunning,
    ...(displaces.length > 0 && { displaces }),
  };
}

/** The running containers that the preparation of a member with these ports stops; see `containers/preparation.ts`. */
export function portHolders(generations: Generations, ports: Workload["ports"]): string[] {
  const isWanted = ({ external, protocol }: PortArgs) =>
    ports.some((wanted) => wanted.port === external && wanted.protocol === protocol);
  return [...generations.recorded.containers.keys()].filter(
    (name) =>
      ports.length > 0 &&
      generations.runs(name) &&
      recordedPortsOf(generations, name).some(isWanted),
  );
}

/** The names of the running members whose containers are replaced. */
export function replacedMembers({
  agents,
  generations,
}: Pick<ChangeInput, "agents" | "generations">): string[] {
  return [...containersOf(agents)].flatMap(([name, container]) =>
    generations.isReplaced(name, specOf(container)) ? [name] : [],
  );
}
