import * as pulumi from "@pulumi/pulumi";
import { agentIn, stopStackAgent } from "../../lib/serf/stackAgent.ts";
import { awaitRunningRelease } from "../../lib/apps/releaseLock.ts";
import { wantedPorts } from "../../lib/apps/balancer/ports.ts";
import { registryOf } from "../../lib/serf/image.ts";
import type { OwnershipRecord } from "../../lib/naming/labels.ts";
import { namesOf } from "../../lib/naming/names.ts";
import { Generations } from "../../lib/cluster/observe/generations.ts";
import { currentUser } from "../../lib/host/backend.ts";
import { balancerEngine, planAgents } from "../../lib/cluster/plan/agents.ts";
import { subnetFullError, renamedEngineError, enginesWithData } from "../../lib/cluster/plan/members.ts";
import { offlineEngine } from "../../lib/cluster/preflight/offline.ts";
import type { RecordedState } from "../../lib/cluster/state/recorded.ts";
import { balancedApps } from "../../lib/settings/groups.ts";
import type { Settings } from "../../lib/settings/types.ts";
import { planServices } from "../../lib/cluster/swarm/plan.ts";
import { planRollingChange } from "../cluster/rollingChange.ts";
import { chooseBaseImages } from "./baseImages.ts";
import { claim, type Cluster } from "./cluster.ts";
import { engineToName, imageBuilder, canNameEngineOffline, linkEngine } from "./engineLink.ts";
import { backendOf, ownerOf, readState } from "./identity.ts";
import { loadSettings } from "./loadSettings.ts";
import { checkDocker, observeStack, volumesOn, type Wanted } from "./preflight.ts";
import { isReadOnlyRun, isUnitTest } from "./runMode.ts";

/** The desired state of a cluster, and what its engine has of it. */
export type StackPlan = Awaited<ReturnType<typeof planStack>>;

/**
 * Plans the cluster: reads what its state says and what is configured, looks at what there is, and decides from these three
 * what is declared. If the engine does not answer, a preview goes by the first two.
 *
 * @throws pulumi.RunError with every fault of the configuration, or with every obstacle on the host.
 */
export async function planStack(cluster: Cluster) {
  const recorded = await readState(cluster);
  const { settings, isReached } = await loadSettings(cluster, recorded);
  const { link, ...place } = placeOf(cluster, settings, recorded, isReached);
  const owner = await ownerOf(cluster, link.providers.docker, recorded);
  if (!isReadOnlyRun()) await awaitRunningRelease(owner.labels);
  const names = namesOf(cluster.project, cluster.stack);
  const nameOf = (resource: string) => `${cluster.resourcePrefix}${resource}`;
  const fallbacks = isReached ? await chooseBaseImages(recorded) : recorded.fallbacks;
  const volumes = isReached ? await volumesOn(settings.engines) : [];
  const places = enginesWithData(volumes, names.prefix, cluster.resourcePrefix);
  const known = { ...recorded, engines: new Map([...places, ...recorded.engines]) };
  const agents = planAgents(settings, names, nameOf, known, fallbacks);
  // The seed and the agent of the only engine's host always have the same addresses.
  const assigned = [...agents.joiners, ...(agents.engines.length > 0 ? agents.hosts : [])];
  const fault =
    renamedEngineError(settings.engines, recorded.engineHosts) ??
    subnetFullError(assigned, settings.subnet, recorded.addresses);
  if (fault !== undefined) throw new pulumi.RunError(fault);
  const engine = balancerEngine(settings, agents) ?? cluster.engine;
  refuseSharedPorts({ ...cluster, engine }, settings);

  const isSwarm = settings.swarm === "services";
  const services = isSwarm ? planServices(settings, names.prefix, fallbacks) : [];
  const wanted: Wanted = { cluster, settings, names, owner, agents, services, fallbacks, recorded };
  if (isReached) await checkDocker(wanted, place.builder === "client");
  const snapshot = isReached ? await observeStack(wanted) : undefined;
  if (cluster.mayHaveProcess && !settings.hostAgent && recorded.hostAgentIn !== "process") {
    // Pulumi stops only what the state has, which an interrupted `up` may not have recorded.
    if (!isReadOnlyRun()) await stopStackAgent(agentIn(names.hostAgentDir));
  }

  const generations = new Generations(recorded, snapshot);
  const { labels } = owner;
  const isReplacedAtOnce = isSwarm || isReadOnlyRun();
  const lease: OwnershipRecord = {
    owner: settings.owner ?? recorded.owner ?? currentUser(),
    backend: backendOf(owner, recorded),
    ttl: settings.ttl,
    ports: [settings.gossipPort, ...(settings.hostAgent ? [settings.rpcPort] : [])],
  };
  return {
    ...wanted,
    /** Returns the name in the Pulumi stack of one of the cluster's resources, for example of `seed`. */
    nameOf,
    labels,
    lease,
    generations,
    ...place,
    /** Schedules the replacement of members in containers a few at a time; undefined: all are replaced at once. */
    change: isReplacedAtOnce ? undefined : planRollingChange(settings, names, labels, agents, generations),
  };
}

function placeOf(
  cluster: Cluster,
  settings: Settings,
  recorded: RecordedState,
  isReached: boolean,
) {
  const named = cluster.engine ?? engineToName();
  const isHidden = !isReached && !canNameEngineOffline(settings) && !isUnitTest();
  const registry = settings.swarm === "services" ? registryOf(settings) : undefined;
  const link = linkEngine(cluster, named, isHidden, settings.engines, registry);
  // The program's provider may know more than the address, for example logins to registries.
  const { provider } = cluster;
  const isGiven = provider !== undefined && (isReached || isUnitTest());
  return {
    link,
    /** Whether this is a preview that must name no engine. */
    isHidden,
    /** The options of all components with resources on the engine. */
    engine: isGiven ? { ...link, providers: { docker: provider } } : link,
    /** The engine that its provider is told; undefined if the provider finds it by itself. */
    providerEngine: isHidden ? { host: offlineEngine } : named,
    builder: imageBuilder(recorded.builder, isReached, named),
  };
}

/** The options of a component on the engine that is created after other resources. */
export function after(
  { engine }: StackPlan,
  ...first: readonly (pulumi.Resource | undefined)[]
): pulumi.ComponentResourceOptions {
  return { ...engine, dependsOn: first.filter((resource) => resource !== undefined) };
}

/** The members for which others wait. In a rolling change nobody does: each is replaced when it has its turn. */
export function awaited<T extends pulumi.Resource>(
  { settings }: StackPlan,
  members: T | undefined,
): T[] {
  return members === undefined || settings.maxUnavailable !== undefined ? [] : [members];
}

/**
 * Refuses a port of the engine's host that another cluster of the same program wants as well. The engine cannot tell:
 * the port is free until the first of them has been made.
 */
export function refuseSharedPorts(
  cluster: Pick<Cluster, "configuration" | "engine" | "resourcePrefix">,
  { balancer, groups, gossipPort }: Pick<Settings, "balancer" | "groups" | "gossipPort">,
  run?: object,
): void {
  const { configuration, engine, resourcePrefix } = cluster;
  // To a preview all machines that do not exist yet are the same.
  if (engine?.host === offlineEngine) return;
  // A port that this project has chosen differs from those of others.
  const isGiven = !["", "auto"].includes(configuration.values["gossipPort"] ?? "");
  const ports = [
    ...(isGiven ? [{ setting: "gossipPort", port: gossipPort }] : []),
    ...(balancer === undefined ? [] : wantedPorts(balancer, balancedApps(groups))),
  ];
  for (const { setting, port } of ports) {
    const name = resourcePrefix.slice(0, -1);
    const other = claim(`port ${port} of ${engine?.host ?? ""}`, `the cluster ${name}`, run);
    if (other === undefined) continue;
    throw new pulumi.RunError(
      `${setting} is ${port}, but ${other} of this program has that port on the same engine; choose another one.`,
    );
  }
}
