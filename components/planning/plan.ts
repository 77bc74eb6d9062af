import * as pulumi from "@pulumi/pulumi";
import { enginesWithData, type StackGroups } from "../../lib/cluster/data/groupVolumes.ts";
import { type LastUse, readLastUses } from "../../lib/cluster/data/lastUse.ts";
import { StackData } from "../../lib/cluster/data/stackData.ts";
import { volumeConflicts } from "../../lib/cluster/data/volumes.ts";
import { Generations, plannedGenerations } from "../../lib/cluster/observe/generations.ts";
import type { ObservedCluster } from "../../lib/cluster/observe/observedCluster.ts";
import {
  advertisedPorts,
  advertisedPortsError,
  movedSeedWarning,
} from "../../lib/cluster/plan/advertised.ts";
import { allContainers, planAgents } from "../../lib/cluster/plan/agents.ts";
import { renamedEngineError, subnetFullError } from "../../lib/cluster/plan/members.ts";
import type { DesiredStack } from "../../lib/cluster/desiredStack.ts";
import { recordedOwner } from "../../lib/cluster/state/recorded.ts";
import type { FoundVolume } from "../../lib/docker/found.ts";
import { removedEngines } from "../../lib/docker/storedEngines.ts";
import { platformError } from "../../lib/system/platform.mjs";
import { labelsOf } from "../../lib/naming/labels.ts";
import { namesOf } from "../../lib/naming/names.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { outsideSourceNotes } from "../../lib/settings/localSources.ts";
import type { Settings } from "../../lib/settings/types.ts";
import { metricsPorts } from "../../lib/settings/metrics.ts";
import { withBaseDigests } from "./images/baseDigests.ts";
import { chooseBaseImages } from "./images/baseImages.ts";
import { Change } from "../rollout/change.ts";
import type { Cluster } from "../runtime/cluster.ts";
import { checkData, checkFirstStarts } from "./checks/dataChecks.ts";
import { chooseEngine } from "./engine/engineLink.ts";
import { GroupContainers } from "./model/groupContainers.ts";
import {
  backendToRecord,
  resolveOwner,
  readClusterState,
  userToRecord,
} from "../runtime/identity.ts";
import type { Layer, LayerFactory, LayerInput } from "./model/layer.ts";
import { loadSettings } from "./loadSettings.ts";
import { claimGossipPort, claimPorts } from "./checks/portClaims.ts";
import {
  checkEngines,
  checkKeysAndPeers,
  checkPassphrase,
  checkReplacements,
  refuse,
  warn,
  checkAgainstState,
} from "./checks/preflight.ts";
import { reconcile, reserveAddresses, settleKilledRestore } from "./reconcile.ts";
import { changedSettingsOf, recordFacts } from "./review.ts";
import { isReadOnlyRun, isUnitTest, savedPlan } from "../runtime/runMode.ts";
import type { StackPlan, WantedStack } from "./model/stackPlan.ts";
import type { Topology } from "./model/topology.ts";
import type { UpLock } from "../rollout/upLock.ts";
import { planWorkloadImages } from "./images/workloadImages.ts";
import { describeSettingChanges } from "../../lib/review/settings.ts";
import { showStatus } from "../runtime/scriptNotes.ts";

/**
 * Reads the state, loads the settings, observes the engines, and plans from these three. If the Docker engine is
 * unreachable, a preview plans from the first two.
 *
 * @throws pulumi.RunError with every error of the configuration, or with every preflight error.
 */
export async function planStack<Plan, Chosen extends Topology>(
  cluster: Cluster,
  lock: UpLock,
  createLayer: LayerFactory<Plan>,
  chooseTopology: (settings: Settings) => Chosen,
): Promise<{ readonly plan: Plan; readonly topology: Chosen }> {
  const unsupported = isUnitTest() ? undefined : platformError();
  if (unsupported !== undefined) throw new pulumi.RunError(unsupported);
  checkPassphrase();
  const { engines } = cluster;
  const recorded = await readClusterState(cluster);
  await checkReplacements(cluster, recorded);

  const source = await loadSettings(cluster, recorded);
  const settings = await reserveAddresses(engines[0], source, recordedOwner(cluster, recorded));
  const { isReachable } = source;
  const topology = chooseTopology(settings);
  warn(source.warningsAbout(settings));
  if (pulumi.runtime.isDryRun()) {
    for (const note of outsideSourceNotes(settings)) {
      void pulumi.log.info(note);
      recordFact(recorded, { kind: "note", note });
    }
  }

  const { choice, provider } = chooseEngine(cluster, settings, recorded, {
    isReachable,
    registry: topology.providerRegistry(settings),
  });
  const input: LayerInput = {
    cluster,
    engines,
    settings: await withBaseDigests(settings, recorded, isReachable ? engines[0] : undefined),
    recorded,
    lastUses: isReachable
      ? await readLastUses(engines, labelsOf(cluster.project, cluster.stack))
      : [],
    isReachable,
    owner: await resolveOwner(cluster, provider, recorded),
    names: namesOf(cluster.project, cluster.stack),
    nameOf: (resource) => `${cluster.resourcePrefix}${resource}`,
    fallbacks: isReachable ? await chooseBaseImages(engines[0], recorded) : recorded.fallbacks,
  };
  if (isReachable) await lock.take(input);
  const layer = await createLayer(input);
  const volumes = isReachable ? await topology.listPlacedVolumes(engines) : [];
  const members = planMembers(
    input,
    { extension: layer.extension, workloadImages: await planWorkloadImages(input) },
    volumes,
  );
  const services = await topology.planServices(members, layer);
  const wanted: WantedStack = { ...members, ...choice, cluster, services };
  checkAgainstState(wanted);

  const observed = isReachable
    ? await reconcileAndObserve(wanted, layer, topology, lock)
    : undefined;
  await checkKeysAndPeers(wanted, observed);
  await lock.endPlanning();

  const plan = completePlan(wanted, observed, input.lastUses, lock);
  const withLayer = await layer.plan(plan, observed);
  await checkData(plan, layer.listInstanceData(withLayer), observed?.inventory.containers);
  await checkFirstStarts(plan, observed?.inventory.containers);
  recordFacts(plan);
  return { plan: withLayer, topology };
}

/** @param volumes the volumes of all engines. A joiner that is added again returns to the engine that has its data. */
function planMembers(
  input: LayerInput,
  additions: Pick<DesiredStack, "extension" | "workloadImages">,
  volumes: readonly FoundVolume[],
): Omit<DesiredStack, "services"> {
  const { cluster, settings, names, nameOf, fallbacks, owner, recorded } = input;
  const planInput = { settings, engines: input.engines, names, nameOf, fallbacks, ...additions };
  const withData = enginesWithData(stackGroups(input), volumes, input.lastUses);
  const engines = new Map([...withData, ...recorded.engines]);
  const agents = planAgents(planInput, { ...recorded, engines, savedPlan: savedPlan() });
  // The seed and the agent of the only engine's host always have the same addresses.
  const assigned = [...agents.joiners, ...(hasEngineList(settings) ? agents.hosts : [])];
  const error =
    renamedEngineError(settings.engines, recorded.engineHosts) ??
    subnetFullError(assigned, settings.subnet, recorded.addresses) ??
    advertisedPortsError(allContainers(agents), settings);
  if (error !== undefined) throw new pulumi.RunError(error);
  const warning = movedSeedWarning(agents, recorded);
  if (warning !== undefined) void pulumi.log.warn(warning);
  if (settings.advertise === undefined) claimGossipPort(cluster, settings.gossipPort);
  else claimPorts(cluster, advertisedPorts(allContainers(agents), settings));
  claimPorts(cluster, metricsPorts(settings));
  return { ...planInput, owner, agents, recorded };
}

async function reconcileAndObserve(
  wanted: WantedStack,
  layer: Layer<unknown>,
  topology: Topology,
  lock: UpLock,
): Promise<ObservedCluster> {
  await checkEngines(wanted, layer);
  await settleKilledRestore(wanted, lock);
  const removed = removedEngines(wanted.recorded.engineHosts, wanted.engines);
  const found = await topology.readObjects([...wanted.engines, ...removed], wanted.owner);
  const inventory = await reconcile(wanted, found, layer, topology);
  const { table } = await topology.preflight(wanted, inventory, layer);
  refuse(
    volumeConflicts(wanted.settings.groups, wanted.agents.joiners, wanted.names.prefix, inventory),
  );
  return { table, ...(await topology.observe(wanted, inventory)) };
}

function completePlan(
  wanted: WantedStack,
  observed: ObservedCluster | undefined,
  lastUses: readonly LastUse[],
  lock: UpLock,
): StackPlan {
  const { cluster, settings, owner, recorded } = wanted;
  const generations = new Generations(
    recorded,
    observed,
    plannedGenerations(savedPlan(), recorded),
  );
  const data = new StackData(
    stackGroups(wanted),
    recorded.resources,
    observed?.inventory,
    lastUses,
  );
  const changedSettings = describeSettingChanges(changedSettingsOf(wanted) ?? []);
  if (changedSettings !== undefined && !isReadOnlyRun()) showStatus(changedSettings);
  return {
    ...wanted,
    labels: owner.labels,
    generations,
    data,
    ownership: {
      owner: settings.owner ?? recorded.owner ?? userToRecord(owner),
      backend: backendToRecord(owner, recorded),
      ttl: settings.ttl,
      ports: [settings.gossipPort, ...(settings.hostAgent ? [settings.rpcPort] : [])],
      ...(Object.keys(settings.autoPorts).length > 0 && { autoPorts: settings.autoPorts }),
    },
    recordedCommands: recorded.commands,
    change: new Change({ ...wanted, generations, data, changedSettings }, lock, cluster.userTasks),
    groupContainers: new GroupContainers(),
  };
}

function stackGroups({ cluster, owner, settings }: LayerInput | WantedStack): StackGroups {
  return { labels: owner.labels, groups: settings.groups, resourcePrefix: cluster.resourcePrefix };
}
