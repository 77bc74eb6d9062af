/**
 * When a resource fails, Pulumi stops wherever it is, even between deleting and creating a member. The scheduler keeps
 * the cluster's own tasks away from that moment, and this file the resources that a user has added to `index.ts`.
 */
import type * as pulumi from "@pulumi/pulumi";
import { type Side, Turns } from "../../lib/cluster/rollout/turns.ts";
import type { Cluster } from "./cluster.ts";
import { interceptRegistrations, type Registration } from "./pulumiInternals.ts";
import { isReadOnlyRun } from "./runMode.ts";

/** Long enough for a pull or a member's stop. It also ends a wait of the two sides for each other. */
const patience = 120_000;

interface OwnResources {
  /** The cluster, with the options that tell its resources from the user's. */
  readonly cluster: Cluster;
  /** From here on, the user's resources and the members take turns. A new cluster has no member to lose. */
  readonly keepApart: () => void;
}

export function watchOwnResources(cluster: Cluster): OwnResources {
  const ofCluster = new Set<string>();
  const mark: pulumi.ResourceTransformation = ({ type, name }) => {
    ofCluster.add(`${type}::${name}`);
    return undefined;
  };
  let isKeptApart = false;
  const sideOf = ({ type, name, isCustom, isDeletedFirst }: Registration): Side | undefined => {
    if (!ofCluster.has(`${type}::${name}`)) return isCustom ? "own" : undefined;
    return isKeptApart && isDeletedFirst ? "cluster" : undefined;
  };
  if (!isReadOnlyRun()) {
    const turns = new Turns(patience);
    interceptRegistrations((resource, register) => {
      const side = sideOf(resource);
      return side === undefined ? register() : turns.take(side, register);
    });
  }
  const transformations = [...(cluster.options.transformations ?? []), mark];
  return {
    cluster: { ...cluster, options: { ...cluster.options, transformations } },
    keepApart: () => void (isKeptApart = true),
  };
}
