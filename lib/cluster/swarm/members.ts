/** Which members a Swarm's tasks should be, and which tasks are missing. */
import { specLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { type ExpectedMember, compareNames } from "../../serf/members.ts";
import { agentsThatRun, type FoundContainer } from "../../docker/found.ts";
import { listContainers } from "../../docker/inventory.ts";
import { type View, viewThrough } from "../membership/views.ts";
import type { Swarm, SwarmTask } from "../../docker/swarm.ts";
import type { PlannedService } from "./plan.ts";

export interface DeclaredService extends Pick<PlannedService, "name" | "group" | "replicas"> {
  /** The tags that all its members have. */
  readonly tags: Readonly<Record<string, string>>;
  /** The hash of what its tasks are. */
  readonly spec: string;
}

/** A service whose tasks are not all running, or which Swarm has not updated. */
export interface ServiceFailure {
  readonly service: string;
  readonly fault: string;
  /** The task whose log may say why. Default: no task has failed. */
  readonly task?: string;
}

export type SwarmComparison = ReturnType<typeof compareSwarm>;

export function compareSwarm(
  declared: readonly DeclaredService[],
  { services, tasks, nodes }: Swarm,
) {
  // Only there Swarm starts tasks of global services.
  const ready = nodes.filter((one) => one.availability === "active" && one.state === "ready");
  const expected: ExpectedMember[] = [];
  const paused: string[] = [];
  const pending: ServiceFailure[] = [];
  const refused: ServiceFailure[] = [];
  for (const one of declared) {
    const service = services.find(({ name }) => name === one.name);
    if (service === undefined) {
      pending.push({ service: one.name, fault: "Swarm has no such service" });
      continue;
    }
    const own = tasks.filter((task) => task.service === service.id);
    const running = own.filter(({ isWanted, isRunning }) => isWanted && isRunning);
    const members = running.flatMap((task) => memberOf(task, one) ?? []);
    const kept = one.replicas === undefined ? running.filter(isOnPaused) : [];
    expected.push(...members);
    paused.push(...kept.map(({ name }) => name));
    const wanted = one.replicas ?? ready.length + kept.length;
    const { State: update = "completed", Message: message = "" } = service.update ?? {};
    // Swarm says for ever how the last update has ended, also of a service that is now declared as it was before.
    const isUpdating = update === "updating" || update === "rollback_started";
    const isSetBack = update.startsWith("rollback_") && service.labels[specLabel] !== one.spec;
    const isRefused = update === "paused" || isSetBack;
    const failed = own
      .filter(({ fault }) => fault)
      .toSorted((a, b) => a.since.localeCompare(b.since))
      .at(-1);
    const withReason = (text: string): ServiceFailure =>
      failed === undefined
        ? { service: one.name, fault: text }
        : { service: one.name, fault: `${text}: ${failed.fault!}`, task: failed.id };
    const status = `the update is ${update}`;
    if (isRefused) {
      refused.push(withReason(message || update));
      if (isUpdating) pending.push({ service: one.name, fault: status });
      continue;
    }
    const reasons = [
      ...(members.length === wanted ? [] : [`${members.length} of ${wanted} tasks run`]),
      ...(isUpdating ? [status] : []),
    ];
    if (reasons.length > 0) pending.push(withReason(reasons.join(", ")));
  }
  const names = declared.map(({ name }) => name);
  const others = services.filter(({ name }) => !names.includes(name)).map(({ id }) => id);
  return {
    expected: expected.toSorted((a, b) => compareNames(a.name, b.name)),
    /** The names of those whose node is paused. Swarm leaves them as they were, so their tags can be former ones. */
    paused,
    /** The names of members whose services are not declared. */
    undeclared: tasks.filter(({ service }) => others.includes(service)).map(({ name }) => name),
    /** Services that are on their way. */
    pending,
    /** Services that Swarm has set back to what they were, or is about to. Waiting does not change that. */
    refused,
  };
}

/**
 * Whether a task is on a paused node. There Swarm neither starts nor updates the tasks of a global service, but leaves
 * those that run.
 *
 * Source: `reconcileServices` in https://github.com/moby/swarmkit/blob/master/manager/orchestrator/global/global.go
 */
function isOnPaused({ node }: SwarmTask): boolean {
  return node?.availability === "pause" && node.state !== "down";
}

/** The member that a running task should be; undefined while it has no address. */
function memberOf(
  { id, name, address, slot, node }: SwarmTask,
  { group, tags }: DeclaredService,
): ExpectedMember | undefined {
  if (address === undefined || node === undefined) return undefined;
  // docker/task adds these.
  const own = { ...(group !== "host" && { slot }), host: node.name, task: id };
  return { name, address, tags: { ...tags, ...own } };
}

/** At most three agents whose views are compared: that of this engine's host first, then others on this engine. */
export async function localViews(labels: Labels): Promise<View[]> {
  const agents = agentsThatRun(await listContainers({ ...labels }));
  const isHost = ({ labels }: FoundContainer) => labels[roleLabel] === "host";
  const hostFirst = agents.toSorted((a, b) => Number(isHost(b)) - Number(isHost(a)));
  return hostFirst.slice(0, 3).map(viewThrough);
}
