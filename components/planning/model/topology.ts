/** Where the members run. The program chooses that once, from the settings; see `components/program.ts`. */
import type { ObservedCluster } from "../../../lib/cluster/observe/observedCluster.ts";
import type { StackObjects } from "../../../lib/cluster/observe/unrecorded.ts";
import type { MemberPlanInput } from "../../../lib/cluster/plan/agents.ts";
import type { DesiredStack } from "../../../lib/cluster/desiredStack.ts";
import type { PlannedService } from "../../../lib/cluster/swarm/plan.ts";
import type { Engines } from "../../../lib/docker/engine.ts";
import type { FoundVolume, Inventory } from "../../../lib/docker/found.ts";
import type { Registry } from "../../../lib/docker/images/registry.ts";
import type { Owner } from "../../../lib/naming/labels.ts";
import type { Settings } from "../../../lib/settings/types.ts";
import type { Layer } from "./layer.ts";
import type { DeclaredCluster } from "../../runtime/outputs.ts";

/** `planStack` calls the methods in this order. Without an engine it skips those that read one. */
export interface Topology {
  /** The registry to which the provider logs in; undefined if it needs none. */
  providerRegistry(settings: Settings): Registry | undefined;
  /** Reads the volumes that decide on which engine a joiner runs. */
  listPlacedVolumes(engines: Engines): Promise<readonly FoundVolume[]>;
  /**
   * Plans the Swarm services.
   *
   * @throws pulumi.RunError if they or those of the layer cannot be created.
   */
  planServices(input: MemberPlanInput, layer: Layer<unknown>): Promise<readonly PlannedService[]>;
  /** Reads the Docker objects, to find those of a state. */
  readObjects(engines: Engines, owner: Owner): Promise<StackObjects>;
  /** Its part of `reconcile`. Unless `mayChange` is true, it only reports. */
  repair(inventory: Inventory, mayChange: boolean): Promise<Inventory>;
  /**
   * Reads the engines and this host, and reports all conflicts with the stack in one error.
   *
   * @returns the generation of the stack's claim on the neighbour table, if the check has read it.
   */
  preflight(
    wanted: DesiredStack,
    inventory: Inventory,
    layer: Layer<unknown>,
  ): Promise<Pick<ObservedCluster, "table">>;
  /** Reads how the running members see each other, and logs which of them have drifted. */
  observe(wanted: DesiredStack, inventory: Inventory): Promise<ObservedCluster>;
}

/** A topology with the function that declares a planned cluster in it, and a layer on top. */
export interface DeclaringTopology<Plan> extends Topology {
  declare(plan: Plan): DeclaredCluster;
}
