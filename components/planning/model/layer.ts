/** The interface for building on top of the cluster. Only `index.ts` knows the concrete layer. */
import type { InstanceData } from "../../../lib/cluster/data/dataGuard.ts";
import type { LastUse } from "../../../lib/cluster/data/lastUse.ts";
import type { ObservedCluster } from "../../../lib/cluster/observe/observedCluster.ts";
import type { Agents, MemberPlanInput } from "../../../lib/cluster/plan/agents.ts";
import type { ClusterExtension } from "../../../lib/cluster/plan/extension.ts";
import type { RecordedState } from "../../../lib/cluster/state/recorded.ts";
import type { SwarmObject } from "../../../lib/cluster/swarm/nameLimits.ts";
import type { Inventory } from "../../../lib/docker/found.ts";
import type { Owner } from "../../../lib/naming/labels.ts";
import type { Settings } from "../../../lib/settings/types.ts";
import type { Cluster } from "../../runtime/cluster.ts";
import type { StackPlan } from "./stackPlan.ts";

export interface LayerInput extends Omit<MemberPlanInput, "extension" | "workloadImages"> {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly owner: Owner;
  readonly recorded: RecordedState;
  /** Empty if the Docker engines are unreachable. */
  readonly lastUses: readonly LastUse[];
  /** Whether the Docker engines are reachable. Only a preview continues without them. */
  readonly isReachable: boolean;
}

/** `planStack` calls the methods in this order. Without an engine it calls only the first and the last two. */
export interface Layer<Plan> {
  readonly extension: ClusterExtension;
  /** Whether the layer runs the docker client. */
  readonly needsDockerClient: boolean;
  /** Lists the services, configs and secrets that the layer declares with `swarm: services`. */
  listSwarmObjects(): SwarmObject[];
  /** Lists what this docker client or this kind of engine cannot do for the layer. */
  findCapabilityErrors(agents: Agents): Promise<string[]>;
  /** The layer's part of `reconcile`. Unless `mayChange` is true, it only reads and reports. */
  reconcile(agents: Agents, mayChange: boolean): Promise<void>;
  /** Lists what conflicts with the layer on the engines. */
  findConflicts(agents: Agents, inventory: Inventory): Promise<string[]>;
  /** @param observed undefined if the engines were not inspected. */
  plan(cluster: StackPlan, observed: ObservedCluster | undefined): Promise<Plan>;
  /** Lists the data of the layer's containers that may be recreated. */
  listInstanceData(plan: Plan): InstanceData[];
}

export type LayerFactory<Plan> = (input: LayerInput) => Promise<Layer<Plan>>;
