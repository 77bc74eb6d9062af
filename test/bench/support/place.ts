/** The names, subnets and ports of the bench's clusters. Nothing else on the host may use them. */
import { clientEngine } from "../../../lib/docker/engine.ts";
import type { Profile } from "../../../lib/serf/start.ts";
import { planSubnet, type SubnetPlan } from "../../../lib/docker/subnet.ts";
import { listNetworks } from "../../../lib/docker/inventory.ts";

/** The stack of this project's contenders. */
export const stack = "bench";

/** The label of everything that the other contenders create. */
export const benchLabel = "serf.bench";

export const gossipPort = 18946;
export const rpcPort = 18373;

/** The tag that keeps the image when a stack is destroyed. */
export const keptImage = "serf-benchmark:kept";

/** The cluster of one measurement. */
export interface Cluster {
  readonly joiners: number;
  /** The agents' timing profile. */
  readonly profile: Profile;
  /** The prefix of all names, except for this project's. */
  readonly prefix: string;
  readonly subnet: SubnetPlan;
}

let measurements = 0;

/**
 * Chooses new names and a new subnet for each measurement. An engine that has lost count of a network's endpoints
 * cannot remove the network until it is restarted; that must not affect the next contender or run.
 */
export async function nextCluster(joiners: number, profile: Profile): Promise<Cluster> {
  const taken = new Set((await listNetworks(clientEngine())).flatMap(({ subnets }) => subnets));
  for (;;) {
    measurements += 1;
    const subnet = planSubnet(`10.213.${measurements % 256}.0/24`)!;
    const prefix = `serf-bench-${measurements}`;
    if (!taken.has(subnet.cidr)) return { joiners, profile, prefix, subnet };
  }
}
