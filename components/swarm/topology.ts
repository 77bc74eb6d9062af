/** Members as the tasks of a Swarm's services. */
import { askTasks, differencesIn } from "../../lib/cluster/observe/differences.ts";
import { findSwarmErrors } from "../../lib/cluster/preflight/severalEngines.ts";
import { isFormed } from "../../lib/cluster/swarm/convergence.ts";
import { objectsInSwarm } from "../../lib/cluster/swarm/inventory.ts";
import { localViews } from "../../lib/cluster/swarm/members.ts";
import { clusterObjects } from "../../lib/cluster/swarm/nameLimits.ts";
import { planServices } from "../../lib/cluster/swarm/plan.ts";
import { registryOf } from "../../lib/docker/images/registry.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import { formationType } from "../../lib/naming/resourceTypes.ts";
import type { Member } from "../../lib/serf/members.ts";
import { refuse } from "../planning/checks/preflight.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { announceDifferences } from "../planning/observe.ts";
import { checkSwarmNames } from "../planning/checks/swarmNames.ts";
import type { DeclaringTopology } from "../planning/model/topology.ts";
import { declareServices, type SwarmBase, type SwarmLayer } from "./declareServices.ts";

export type DeclareOnServices<Plan> = (plan: Plan, base: SwarmBase) => SwarmLayer;

export function serviceTopology<Plan extends StackPlan>(
  declareLayer: DeclareOnServices<Plan>,
): DeclaringTopology<Plan> {
  return {
    providerRegistry: registryOf,
    listPlacedVolumes: () => Promise.resolve([]),
    async planServices(input, layer) {
      const services = planServices(input);
      await checkSwarmNames([
        ...clusterObjects(services, input.nameOf),
        ...layer.listSwarmObjects(),
      ]);
      return services;
    },
    async readObjects(engines, owner) {
      const [inventory, services] = await Promise.all([
        readInventories(engines, owner),
        objectsInSwarm(engines[0], { ...owner.labels }, ["service"]),
      ]);
      return { engines, inventory, services };
    },
    // Swarm starts tasks again by itself.
    repair: (inventory) => Promise.resolve(inventory),
    async preflight(wanted, inventory) {
      refuse(await findSwarmErrors(wanted, inventory));
      return {};
    },
    async observe({ engines, settings, recorded }, inventory) {
      const { formation, resources } = recorded;
      if (formation === undefined) return { inventory };
      // A task that Swarm has started since the last `up` may have failed on the declared events.
      const formed = resources.find(({ type }) => type === formationType)?.outputs["members"] ?? [];
      const known = settings.events.length > 0 ? (formed as Member[]) : undefined;
      const hasFormed = await isFormed(engines[0], formation, known);
      if (known === undefined) return { inventory, hasFormed };
      const [view] = await localViews(engines[0], formation.labels);
      const found = differencesIn(await askTasks(view, known, formation.services));
      const differences = found.filter(({ key }) => key !== undefined);
      announceDifferences(recorded, differences);
      return { inventory, hasFormed, differences };
    },
    declare: (plan) => declareServices(plan, (base) => declareLayer(plan, base)),
  };
}
