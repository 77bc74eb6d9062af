import * as pulumi from "@pulumi/pulumi";
import { unlistedEngines } from "../../lib/docker/storedEngines.ts";
import type { Settings } from "../../lib/settings/types.ts";
import type { Cluster } from "../runtime/cluster.ts";
import { readClusterState, resolveOwner } from "../runtime/identity.ts";
import { explicitAddress, linkEngine } from "./engine/engineLink.ts";
import { loadSettings } from "./loadSettings.ts";
import type { Topology } from "./model/topology.ts";
import { removeUnrecordedObjects } from "./reconcile.ts";

/** Removes what an interrupted `up` has created but not recorded, before the rest of the stack is destroyed. */
export async function reconcileForDestroy(
  cluster: Cluster,
  chooseTopology: (settings: Settings) => Topology,
): Promise<void> {
  const { engines } = cluster;
  const recorded = await readClusterState(cluster);
  const settings = (await loadSettings(cluster, recorded)).parse();
  const { providers } = linkEngine(cluster, explicitAddress(engines[0]), false);
  const owner = await resolveOwner(cluster, providers.docker, recorded);
  const unlisted = unlistedEngines(recorded.engineHosts, engines);
  const found = await chooseTopology(settings).readObjects([...engines, ...unlisted], owner);
  const mayChange = !pulumi.runtime.isDryRun();
  await removeUnrecordedObjects({ owner, recorded }, found, { mayChange, isDestroy: true });
}
