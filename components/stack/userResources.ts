/**
 * When a resource fails, Pulumi stops wherever it is, even between deleting and creating a member. The scheduler keeps
 * the cluster's own tasks away from that moment, and this file the resources that a user has added to `index.ts`.
 */
import * as pulumi from "@pulumi/pulumi";
import { Turns } from "../../lib/cluster/rollout/turns.ts";
import type { Cluster } from "./cluster.ts";
import { interceptRegistrations } from "./pulumiInternals.ts";
import { isReadOnlyRun } from "./runMode.ts";
import type { StackPlan } from "./stackPlan.ts";

/** In milliseconds. Long enough for a pull or a member's stop. It also ends a wait of the two sides for each other. */
const patience = 120_000;

/** Milliseconds after which a member's wait is explained. */
const silentWait = 10_000;

interface UserResources {
  /** The cluster, with the options that tell its resources from the user's. */
  readonly cluster: Cluster;
  /** From here on, the user's resources take turns with what already runs. A new member has nothing to lose. */
  readonly keepApart: (plan: StackPlan) => void;
}

export function watchUserResources(cluster: Cluster): UserResources {
  /** The cluster's resources by type and name, each with the name of its Docker object, if it has one. */
  const ofCluster = new Map<string, unknown>();
  const mark: pulumi.ResourceTransformation = ({ type, name, props }) => {
    ofCluster.set(`${type}::${name}`, props["name"]);
    return undefined;
  };
  let plan: StackPlan | undefined;
  // The host agent may be a process, which the command `host` starts.
  const isRunning = (resource: string, container: unknown) =>
    typeof container === "string"
      ? plan?.generations.runs(container)
      : resource === "host" && plan?.recordedCommands.has(resource);

  if (!isReadOnlyRun()) {
    const turns = new Turns(patience);
    const explainWait = waitExplainer();
    interceptRegistrations(({ type, name, isCustom, isDeletedFirst }, register) => {
      const key = `${type}::${name}`;
      if (isCustom && !ofCluster.has(key)) return turns.take("user", register);
      if (!isDeletedFirst || !isRunning(name, ofCluster.get(key))) return register();
      const timer = setTimeout(explainWait, silentWait).unref();
      return turns.take("cluster", () => {
        clearTimeout(timer);
        return register();
      });
    });
  }
  const transformations = [...(cluster.options.transformations ?? []), mark];
  return {
    cluster: { ...cluster, options: { ...cluster.options, transformations } },
    keepApart: (planned) => void (plan = planned),
  };
}

function waitExplainer(): () => void {
  let isExplained = false;
  return () => {
    if (isExplained) return;
    isExplained = true;
    void pulumi.log.info(
      "The members wait for a resource that you have added to index.ts. If it needs them, give it `dependsOn: [seed, joiners]`.",
    );
  };
}
