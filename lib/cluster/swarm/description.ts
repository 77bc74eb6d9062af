/** The description of a service's tasks, from which the Pulumi resource is created. */
import { agentUser, configFile, configFolder, logging } from "../../serf/config.ts";
import { optionArguments, profileArguments } from "../../serf/start.ts";
import { taskStopGrace } from "../../serf/stop.ts";
import { groupLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { memberProgram } from "../../naming/names.ts";
import { runTimeOf } from "../../settings/groupEvents.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { constraintsOf, type PlannedService } from "./plan.ts";
import { hasBudget, type MaxUnavailable, quarterOf } from "../../settings/maxUnavailable.ts";

/** The file with the token that RPC clients must send. It is a separate Swarm secret. */
export const rpcConfigFile = "rpc.json";

/** The folder for the agent's data, its keyring and its temporary files, in memory. The image has no such folder. */
const agentFolder = "/serf";

/** Where the agent keeps its keyring in {@link agentFolder}; see docker/member/task.go. */
export const taskKeyringPath = `${agentFolder}/keyring`;

/** A file that Swarm mounts in a task's container, readable only by the agent. */
export interface TaskFile {
  readonly fileName: string;
  readonly fileUid: string;
  readonly fileGid: string;
  readonly fileMode: number;
}

/** @param file the file's name in the configuration folder. */
export function taskFile(file: string): TaskFile {
  const owner = String(agentUser);
  return { fileName: `${configFolder}/${file}`, fileUid: owner, fileGid: owner, fileMode: 0o400 };
}

export function groupFile({ group }: PlannedService): TaskFile {
  return taskFile(configFile(group));
}

/** What the tasks of all services have in common. */
export interface TaskSettings extends Pick<
  ClusterSettings,
  "limits" | "profile" | "maxUnavailable"
> {
  readonly labels: Labels;
  /** In CIDR notation. */
  readonly subnet: string;
}

/** Values that Swarm would default are set explicitly, because a refresh would otherwise report them as changed. */
export function describeTask(service: PlannedService, settings: TaskSettings) {
  const { labels, subnet, profile, maxUnavailable } = settings;
  const { extension } = service;
  const limits = extension?.limits ?? settings.limits;
  const cpuCount = String(Math.ceil(limits.cpus));
  const atOnce = tasksAtOnce(service, maxUnavailable);
  const updatePolicy = {
    // While its task is down, a node's ports are closed.
    parallelism: extension ? 1 : (atOnce ?? 0),
    order: "stop-first",
    monitor: "10s",
    maxFailureRatio: "0",
  };
  // Swarm ends a step also when its task fails, and without a pause begins the next before it has noticed the failure; see
  // `worker` in swarmkit's manager/orchestrator/update/updater.go.
  const delay = updatePolicy.parallelism > 0 ? "1s" : "0s";
  return {
    command: [...(extension?.command ?? ["/usr/local/bin/task"])],
    arguments: [
      service.group,
      subnet,
      cpuCount,
      ...profileArguments(profile),
      ...optionArguments(service.conduct.agent),
    ],
    // The only variable; docker/member/task.go says why.
    environment: {
      SERF_TASK: "{{.Task.Name}} {{.Task.Slot}} {{.Node.Hostname}} {{.Task.ID}}",
    },
    labels: { ...labels, [roleLabel]: service.role, [groupLabel]: service.group },
    isRootReadOnly: true,
    droppedCapabilities: ["ALL"],
    folder: { path: agentFolder, mode: 0o777, bytes: 16 * 2 ** 20 },
    stopGrace: `${taskStopGrace}s`,
    memoryBytes: limits.memory * 2 ** 20,
    nanoCpus: Math.round(limits.cpus * 1e9),
    logDriver: { name: logging.driver, options: logging.options },
    constraints: constraintsOf(service),
    healthcheck: healthcheckOf(service, atOnce),
    update: { ...updatePolicy, delay, failureAction: "rollback" },
    rollback: { ...updatePolicy, delay: "0s", failureAction: "pause" },
  };
}

/** How many tasks Swarm replaces at once; undefined: all. It cannot begin with a smaller step. */
function tasksAtOnce(
  { replicas = 1, conduct: { events } }: PlannedService,
  maxUnavailable: MaxUnavailable,
): number | undefined {
  if (hasBudget(maxUnavailable)) return maxUnavailable;
  return maxUnavailable === "auto" && events ? quarterOf(replicas) : undefined;
}

/**
 * The health check of a task. In a rolling update, a task must see another member, and have run the declared events, before the next task is replaced. The
 * seed is exempt: Swarm does not resolve the names of unhealthy tasks, so the others would wait for the seed's name
 * while the seed waits for them. If all tasks are replaced at once, running a command in each container every few
 * seconds is not worth the CPU time.
 */
function healthcheckOf({ role, conduct: { events } }: PlannedService, atOnce: number | undefined) {
  // Disabled explicitly: the provider would keep a health check that is no longer declared.
  if (atOnce === undefined) {
    return { tests: ["NONE"], interval: "0s", timeout: "0s", retries: 0, startPeriod: "0s" };
  }
  const check = role === "seed" ? "responsive" : "joined";
  return {
    tests: ["CMD", memberProgram, check, ...(events ? ["--events"] : [])],
    interval: "3s",
    timeout: "10s",
    retries: 10,
    startPeriod: goDuration(10 + runTimeOf(events)),
  };
}

/** As the provider reads it back, for less than an hour. */
function goDuration(seconds: number): string {
  const capped = Math.min(seconds, 3599);
  return `${capped < 60 ? "" : `${Math.floor(capped / 60)}m`}${capped % 60}s`;
}
