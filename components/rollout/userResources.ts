/** Turns the other resources of a cluster's program into tasks of its rollout. */
import * as pulumi from "@pulumi/pulumi";
import { UserTasks } from "../../lib/cluster/rollout/userTasks.ts";
import { pause } from "../../lib/system/run.ts";
import { type Cluster, withTransformation } from "../runtime/cluster.ts";
import { interceptRegistrations } from "../runtime/pulumiInternals.ts";
import { isReadOnlyRun } from "../runtime/runMode.ts";

/** Milliseconds within which a resource is sent to Pulumi once the last one that it depends on is done. */
const followUpTime = 300;

/** Milliseconds without any work for a cluster, after which its members count as waiting for another resource. */
const idleTime = 3000;

interface Watch {
  readonly tasks: UserTasks;
  /** The cluster of each resource that has one, by type and name. */
  readonly clusters: Map<string, UserTasks>;
}

/** By the stack's resource, since the process of an inline program may have several runs. */
const watches = new WeakMap<object, Watch>();

/**
 * Call it as early as possible: a resource that has gone to Pulumi before is under way unseen.
 *
 * @returns undefined if the run changes nothing, and in the plugin, which the resources of its program do not pass.
 */
export function watchResources(): Watch | undefined {
  const run = pulumi.runtime.getStackResource();
  if (run === undefined || isReadOnlyRun()) return undefined;
  if (!watches.has(run)) watches.set(run, startWatch());
  return watches.get(run);
}

/** @returns the cluster, with the options that tell its resources from the others. */
export function withUserTasks(cluster: Cluster): Cluster {
  const watch = watchResources();
  if (watch === undefined) return cluster;
  const userTasks = new UserTasks(watch.tasks);
  const mark: pulumi.ResourceTransformation = ({ type, name }) =>
    void watch.clusters.set(`${type}::${name}`, userTasks);
  return { ...withTransformation(cluster, mark), userTasks };
}

function startWatch(): Watch {
  const { tasks, clusters }: Watch = { tasks: new UserTasks(), clusters: new Map() };
  let idleTimer: NodeJS.Timeout | undefined;
  const restartIdleTimer = () => {
    clearTimeout(idleTimer);
    if (!tasks.isStalled) return;
    idleTimer = setTimeout(() => {
      if (tasks.isStalled) tasks.force();
      restartIdleTimer();
    }, idleTime);
  };
  interceptRegistrations(async ({ type, name, hasProvider }, register) => {
    if (!hasProvider) {
      await register();
      return;
    }
    const cluster = clusters.get(`${type}::${name}`);
    const work = async () => {
      if (!(await register())) tasks.end();
      // A chain of the user's resources holds the members back without a gap.
      if (cluster === undefined) await pause(followUpTime);
    };
    const task = tasks.run(name, work, cluster);
    restartIdleTimer();
    await task;
    restartIdleTimer();
  });
  return { tasks, clusters };
}
