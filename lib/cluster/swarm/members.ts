/** Which members a Swarm's tasks should be, and which tasks are missing. */
import type { Engine } from "../../docker/engine.ts";
import { specLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { compareNames } from "../../output/names.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import { runningAgentContainers, type FoundContainer } from "../../docker/found.ts";
import { listContainers } from "../../docker/inventory.ts";
import { type View, containerView } from "../membership/views.ts";
import { lastFailedTask, type Swarm, type SwarmTask } from "../../docker/swarm.ts";
import type { PlannedService } from "./plan.ts";

export interface DeclaredService extends Pick<PlannedService, "name" | "group" | "replicas"> {
  /** The tags that all its members have. */
  readonly tags: Readonly<Record<string, string>>;
  /** The hash of the task spec. */
  readonly spec: string;
  /** Whether its members have a handler for a declared event. Default: false. */
  readonly hasEvents?: boolean;
}

/** A service whose tasks are not all running, or which Swarm has not updated. */
export interface ServiceFailure {
  readonly service: string;
  readonly problem: string;
  /** The task whose log may say why. Default: no task has failed. */
  readonly task?: string;
}

export interface SwarmComparison {
  readonly expected: ExpectedMember[];
  /** The names of members on paused nodes. Swarm does not update their tasks, so their tags can be outdated. */
  readonly paused: string[];
  /** The names of members whose services are not declared. */
  readonly undeclared: string[];
  /** Services that have not converged yet. */
  readonly pending: ServiceFailure[];
  /** Services that Swarm has rolled back, or is about to. Waiting does not help. */
  readonly refused: ServiceFailure[];
}

export function compareSwarm(
  declared: readonly DeclaredService[],
  { services, tasks, nodes }: Swarm,
): SwarmComparison {
  // Swarm starts tasks of global services only on these nodes.
  const readyNodes = nodes.filter(
    (node) => node.availability === "active" && node.state === "ready",
  );
  const expected: ExpectedMember[] = [];
  const paused: string[] = [];
  const pending: ServiceFailure[] = [];
  const refused: ServiceFailure[] = [];
  for (const declaration of declared) {
    const service = services.find(({ name }) => name === declaration.name);
    if (service === undefined) {
      pending.push({ service: declaration.name, problem: "Swarm has no such service" });
      continue;
    }
    const serviceTasks = tasks.filter((task) => task.service === service.id);
    const running = serviceTasks.filter(({ isWanted, isRunning }) => isWanted && isRunning);
    const members = running.flatMap((task) => memberOf(task, declaration) ?? []);
    const pausedTasks = declaration.replicas === undefined ? running.filter(isOnPaused) : [];
    expected.push(...members);
    paused.push(...pausedTasks.map(({ name }) => name));
    const wanted = declaration.replicas ?? readyNodes.length + pausedTasks.length;
    const { State: update = "completed", Message: message = "" } = service.update ?? {};
    // Swarm reports the outcome of the last update indefinitely, even if the service is declared as before again.
    const isUpdating = update === "updating" || update === "rollback_started";
    const isRolledBack =
      update.startsWith("rollback_") && service.labels[specLabel] !== declaration.spec;
    const isRefused = update === "paused" || isRolledBack;
    const failed = lastFailedTask(serviceTasks.map(withExitAsError));
    const withReason = (text: string): ServiceFailure =>
      failed === undefined
        ? { service: declaration.name, problem: text }
        : { service: declaration.name, problem: `${text}: ${failed.error!}`, task: failed.id };
    const status = `the update is ${update}`;
    if (isRefused) {
      refused.push(withReason(message || update));
      if (isUpdating) pending.push({ service: declaration.name, problem: status });
      continue;
    }
    const reasons = [
      ...(members.length === wanted ? [] : [`${members.length} of ${wanted} tasks run`]),
      ...(isUpdating ? [status] : []),
    ];
    if (reasons.length > 0) pending.push(withReason(reasons.join(", ")));
  }
  const names = declared.map(({ name }) => name);
  const undeclaredIds = services.filter(({ name }) => !names.includes(name)).map(({ id }) => id);
  return {
    expected: expected.toSorted((a, b) => compareNames(a.name, b.name)),
    paused,
    undeclared: tasks
      .filter(({ service }) => undeclaredIds.includes(service))
      .map(({ name }) => name),
    pending,
    refused,
  };
}

/** An agent that Swarm stops for its health check leaves the cluster and exits with 0, which Swarm records without an error. */
function withExitAsError(task: SwarmTask): SwarmTask {
  return task.state === "complete" ? { ...task, error: "a task has ended" } : task;
}

/**
 * Whether a task is on a paused node, where Swarm neither starts nor updates the tasks of a global service, but keeps
 * the running ones.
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
  // docker/member/task.go adds these.
  const taskTags = { ...(group !== "host" && { slot }), host: node.name, task: id };
  return { name, address, tags: { ...tags, ...taskTags } };
}

/** At most three agents on this Docker engine whose views are compared, the host agent first. */
export async function localViews(engine: Engine, labels: Labels): Promise<View[]> {
  const agents = runningAgentContainers(await listContainers(engine, labels));
  const isHost = ({ labels }: FoundContainer) => labels[roleLabel] === "host";
  const hostFirst = agents.toSorted((a, b) => Number(isHost(b)) - Number(isHost(a)));
  return hostFirst.slice(0, 3).map(containerView);
}
