/** Members as containers: on one Docker engine, or on those in the setting `engines`. */
import * as pulumi from "@pulumi/pulumi";
import { checkNeighbourTable } from "../../lib/cluster/neighbourTable/check.ts";
import { withJoiners } from "../../lib/cluster/plan/agents.ts";
import {
  checkPreviousEngine,
  checkPreviousEngines,
  findSeveralEnginesErrors,
} from "../../lib/cluster/preflight/severalEngines.ts";
import { findSingleEngineErrors } from "../../lib/cluster/preflight/singleEngine.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { listVolumes, readInventories } from "../../lib/docker/inventory.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import type { ClusterSettings } from "../../lib/settings/types.ts";
import { observeContainers } from "../planning/observe.ts";
import {
  type DeclaredCluster,
  type DeclaredLayer,
  hostOutput,
  joinerOutput,
  onlyPresent,
  seedOutput,
  type StackOutputs,
  withOwnOutputs,
} from "../runtime/outputs.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { isPartialRun } from "../runtime/runMode.ts";
import { warnOfPeers } from "../planning/checks/peerWarnings.ts";
import { refuse, warn } from "../planning/checks/preflight.ts";
import { restartAfterPowerLoss } from "../planning/reconcile.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import type { DeclaringTopology, Topology } from "../planning/model/topology.ts";
import type { ClusterBase, Members } from "./clusterBase.ts";
import { confirmSettings } from "./confirmation.ts";
import { declareKeptVolumes, rememberVolumes } from "./dataVolumes.ts";
import { declareConvergence, type FormedCluster } from "./declareConvergence.ts";
import type { StackEngines } from "./engines.ts";
import type { Images } from "./images.ts";
import type { Joiners } from "./joiners.ts";
import type { Seed } from "./seed.ts";
import { declareRenderedTemplates } from "./renderedTemplates.ts";
import { Protection } from "./protection.ts";

/** What `index.ts` declares. */
export interface DeclaredMembers {
  readonly base: ClusterBase;
  readonly seed: Seed;
  readonly joiners: Joiners;
  /** Undefined if the host does not join. */
  readonly host: Members | undefined;
  /** More outputs of the stack, by name. Default: none. */
  readonly outputs?: pulumi.Inputs;
}

export type DeclareOnContainers<Plan> = (
  plan: Plan,
  images: Images,
  engines: StackEngines,
  formed: FormedCluster,
) => DeclaredLayer;

export function containerTopology<Plan extends StackPlan>(
  settings: ClusterSettings,
  declareMembers: (plan: StackPlan) => DeclaredMembers,
  declareLayer: DeclareOnContainers<Plan>,
): DeclaringTopology<Plan> {
  return {
    providerRegistry: () => undefined,
    planServices: () => Promise.resolve([]),
    readObjects: async (engines, owner) => ({
      engines,
      inventory: await readInventories(engines, owner),
      services: [],
    }),
    observe: observeContainers,
    declare: (plan) => completeCluster(plan, declareMembers(plan), declareLayer),
    ...(hasEngineList(settings) ? listedEngines : oneEngine),
  };
}

type EngineSteps = Pick<Topology, "listPlacedVolumes" | "repair" | "preflight">;

const oneEngine: EngineSteps = {
  listPlacedVolumes: () => Promise.resolve([]),
  repair: (inventory) => Promise.resolve(inventory),
  async preflight(wanted, inventory, layer) {
    const { settings, engines, owner, agents, recorded } = wanted;
    const layerErrors = await layer.findConflicts(agents, inventory);
    const [errors, table, previous] = await Promise.all([
      findSingleEngineErrors(wanted, inventory, layerErrors),
      checkNeighbourTable(engines[0], settings, owner.labels),
      checkPreviousEngine(engines[0], recorded, inventory),
    ]);
    refuse([...errors, ...table.errors, ...previous.errors]);
    warn([...table.warnings, ...previous.warnings]);
    return { table: table.generation };
  },
};

const listedEngines: EngineSteps = {
  listPlacedVolumes: (engines) => listOnEach(engines, listVolumes),
  repair: restartAfterPowerLoss,
  async preflight(wanted, inventory, layer) {
    const { settings, agents, recorded } = wanted;
    const layerErrors = await layer.findConflicts(agents, inventory);
    const previous = await checkPreviousEngines(settings, recorded, inventory.containers);
    refuse(previous.errors);
    warn(previous.warnings);
    refuse(await findSeveralEnginesErrors(wanted, inventory, layerErrors));
    return {};
  },
};

/** Declares what follows the members: the convergence check, the layer, and the protection of it all. */
function completeCluster<Plan extends StackPlan>(
  planned: Plan,
  { base, seed, joiners, host, outputs: own = {}, ...unknown }: DeclaredMembers,
  declareLayer: DeclareOnContainers<Plan>,
): DeclaredCluster {
  warn(
    Object.keys(unknown).map(
      (key) =>
        `index.ts returns ${key}, which is ignored. For a stack output, return \`outputs: { ${key} }\`.`,
    ),
  );
  const { engines, images } = base;
  const agents = withJoiners(planned.agents, joiners.members, planned.engines);
  const plan = { ...planned, agents };
  for (const [group, containers] of Map.groupBy(joiners.containers, ({ group }) => group))
    if (containers[0]!.hasWorkload) plan.groupContainers.set(group, containers);
  const formed = declareConvergence(plan, engines, seed, joiners, host);
  const layer = declareLayer(plan, images, engines, formed);
  declareKeptVolumes(planned, engines, layer.volumes ?? []);
  const checks = [...formed.resources, ...declareRenderedTemplates(plan, joiners, formed.whole)];
  new Protection(plan.nameOf("protection"), plan, [
    ...images.all,
    ...base.resources,
    ...checks,
    ...layer.resources,
  ]);

  const [hostAgent] = agents.hosts;
  const memberOutputs = {
    seed: { name: seed.memberName, ip: seed.ip, endpoint: seed.endpoint },
    joiners: agents.joiners.map(joinerOutput),
    host: hostAgent ? hostOutput(hostAgent) : null,
  };
  const outputs = withOwnOutputs<StackOutputs>(
    {
      image: images.main.id,
      ...(isPartialRun() ? onlyPresent(memberOutputs, formed.presence) : memberOutputs),
      members: formed.presence.apply(({ members }) => members ?? (pulumi.unknown as never)),
      network: base.network,
    },
    own,
  );
  // That command is the last resource of the base: it follows the images, the network and the volumes.
  const baseResources = engines.map(({ leaveAll }) => knownValue(leaveAll.urn));
  const changed = plan.change.run(Promise.all(baseResources), layer.imagesChecked);
  return {
    outputs,
    stableSeed: seedOutput(agents.seed, agents.endpoint),
    isDone: Promise.all([changed, layer.isDone, warnOfPeers(plan, outputs.members)])
      .then(() => rememberVolumes(plan))
      .then(() => confirmSettings(plan, checks)),
  };
}
