/** Turns the resources that a user has added to `index.ts` into tasks of the rollout. */
import type * as pulumi from "@pulumi/pulumi";
import { UserTasks } from "../../lib/cluster/rollout/userTasks.ts";
import { pause } from "../../lib/system/run.ts";
import { type Cluster, withTransformation } from "../runtime/cluster.ts";
import { interceptRegistrations } from "../runtime/pulumiInternals.ts";
import { isReadOnlyRun } from "../runtime/runMode.ts";

/** Milliseconds within which a resource is sent to Pulumi once the last one that it depends on is done. */
const followUpTime = 300;

/** Milliseconds without any work for Pulumi, after which the members count as waiting for one of the user's resources. */
const idleTime = 3000;

/** @returns the cluster, with the options that tell its resources from the user's. */
export function withUserTasks(cluster: Cluster): Cluster {
  if (isReadOnlyRun()) return cluster;
  const ofCluster = new Set<string>();
  const mark: pulumi.ResourceTransformation = ({ type, name }) => {
    ofCluster.add(`${type}::${name}`);
    return undefined;
  };
  const userTasks = new UserTasks();
  let inPulumi = 0;
  let idleTimer: NodeJS.Timeout | undefined;
  const restartIdleTimer = () => {
    clearTimeout(idleTimer);
    if (inPulumi === 0 && userTasks.isWaiting)
      idleTimer = setTimeout(() => userTasks.startWaiting(), idleTime);
  };
  interceptRegistrations(async ({ type, name, isCustom }, register) => {
    if (isCustom && !ofCluster.has(`${type}::${name}`)) {
      // A chain of resources holds the members back without a gap.
      const task = userTasks.run(name, () => register().then(() => pause(followUpTime)));
      restartIdleTimer();
      await task;
      return;
    }
    inPulumi++;
    restartIdleTimer();
    await register();
    inPulumi--;
    restartIdleTimer();
  });
  return { ...withTransformation(cluster, mark), userTasks };
}
