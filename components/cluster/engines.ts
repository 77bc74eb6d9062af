import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { type GroupSettings, withJoinAddress } from "../../lib/serf/config.ts";
import type { SealedPart } from "../../lib/serf/keyring.ts";
import { registryOf } from "../../lib/serf/image.ts";
import { generationLabel, labelList, leaseLabels } from "../../lib/naming/labels.ts";
import { nameOn } from "../../lib/naming/names.ts";
import { neighbourTableType } from "../../lib/naming/resourceTypes.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import type { NamedEngine } from "../../lib/docker/scope.ts";
import { wantedEntries } from "../../lib/cluster/neighbourTable/demand.ts";
import type { NeighbourTableInput } from "../../lib/cluster/neighbourTable/limits.ts";
import { engineProvider } from "../../lib/cluster/state/recorded.ts";
import { agentsOnHost } from "../../lib/settings/groups.ts";
import type { ClusterNetwork } from "./clusterNetwork.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";
import { Storage } from "./storage.ts";
import type { Images } from "./images.ts";
import { type EngineLink, linkEngine } from "../stack/engineLink.ts";
import type { StackPlan } from "../stack/plan.ts";
import { ProgramRun, runProgram, toJson } from "../stack/runProgram.ts";

export interface StackEngine {
  /** Its name and address in the setting `engines`; undefined for the only engine of a stack without that setting. */
  readonly named: NamedEngine | undefined;
  readonly link: EngineLink;
  readonly network: ClusterNetwork;
  readonly storage: Storage;
  /** The members' containers are deleted with it: when a destroy reaches it, they leave all at once. */
  readonly departure: pulumi.Resource;
}

/** The engines of a stack; the seed is on the first. */
export type StackEngines = readonly [StackEngine, ...StackEngine[]];

export function engineOf<T extends Pick<StackEngine, "named">>(
  engines: readonly T[],
  { engine }: { readonly engine?: string | undefined },
): T {
  return engines.find(({ named }) => named?.name === engine)!;
}

/** The variables that direct a command to one of several engines; undefined for the only engine of a stack. */
export function environmentOf({ named }: StackEngine): Record<string, string> | undefined {
  return named && engineEnvironment(named);
}

interface JoinConfig {
  readonly part: SealedPart;
  readonly groups: readonly GroupSettings[];
  readonly joinAddress: pulumi.Input<string>;
}

/** Declares the command that writes the configuration of some groups on an engine, once their join address is known. */
export function writeJoinConfig(
  name: string,
  engine: StackEngine,
  { part, groups, joinAddress }: JoinConfig,
  parent: pulumi.Resource,
): pulumi.Resource {
  const fleets = pulumi
    .output(joinAddress)
    .apply((address) => groups.map((group) => withJoinAddress(group, address)));
  const files = { part, fleets, environment: environmentOf(engine) };
  return engine.storage.write(nameOn(engine.named, name), files, parent);
}

/** Declares on each engine the volumes of its members, and their end. */
export function declareEngines(
  plan: StackPlan,
  images: Images,
  secrets: ClusterSecrets,
  network: ClusterNetwork,
): StackEngines {
  const { agents, cluster, generations, isHidden, settings } = plan;
  const [main, ...others] = agents.engines;
  const linkTo = (engine: NamedEngine) => {
    const provider = `${cluster.resourcePrefix}${engineProvider}${engine.name}`;
    return linkEngine(cluster, engine, isHidden, settings.engines, registryOf(settings), provider);
  };
  const declare = (
    named: NamedEngine | undefined,
    link: EngineLink,
    more: readonly pulumi.Resource[] = [],
  ): StackEngine => {
    const needed = [...images.ready, ...more];
    const storage = new Storage(plan, { named, link, image: images.refs[0]!, secrets, needed });
    const input = toJson({ labels: plan.labels, volumes: storage.files.volumes });
    const transforms = link.transforms && { transforms: link.transforms };
    // Not a part of the storage, whose files are written while Docker makes the network.
    const departure = runProgram(
      nameOn(named, plan.nameOf("departure")),
      { delete: "configurations dissolve", environment: { SERF_CONFIGURATIONS: input } },
      { ...cluster.options, ...transforms, dependsOn: [storage, network, ...table] },
    );
    return { named, link, network, storage, departure };
  };
  const table = declareNeighbourTable(plan, plan.engine);
  // Before the network is replaced, its members are deleted. A gossip key that changes in the same `up` would rotate through them
  // meanwhile, so whoever writes it waits. Only the first `up` gains time by not waiting, and has no members yet.
  const former = generations.recorded.networks.has(plan.names.network) ? [network] : [];
  const link = main ? linkTo(main) : plan.engine;
  // If another one was the first, what it has pulled stays declared: Pulumi would remove the image while members there use it.
  const hasPulled = main && generations.recorded.pulledOn.has(main.name);
  const pulled = hasPulled ? pullImages(plan, main, images, link) : [];
  const first = declare(main, link, [...former, ...pulled]);
  const rest = others.map((engine) => {
    const link = linkTo(engine);
    // The first engine rotates the gossip key, which only one may do at a time.
    return declare(engine, link, [...pullImages(plan, engine, images, link), first.storage]);
  });
  return [first, ...rest];
}

function pullImages(
  { nameOf, cluster }: StackPlan,
  engine: NamedEngine,
  images: Images,
  link: EngineLink,
): docker.RemoteImage[] {
  const id = nameOn(engine, nameOf("image"));
  const provider = link.providers.docker;
  const options = { ...cluster.options, provider, dependsOn: [...images.ready] };
  return images.refs.map(
    (name, index) => new docker.RemoteImage(index === 0 ? id : `${id}-${index}`, { name }, options),
  );
}

/**
 * Makes the kernel's neighbour table large enough for all stacks on this host, if `tuneKernel` allows it, before any
 * agent is created until all of them are gone. If the table is too small, for example after a reboot, a new generation
 * makes the next `up` enlarge it, and a preview shows that.
 */
export function declareNeighbourTable(
  plan: Pick<StackPlan, "nameOf" | "settings" | "labels" | "generations">,
  opts: pulumi.ComponentResourceOptions,
): pulumi.Resource[] {
  const { nameOf, settings, labels, generations } = plan;
  if (!settings.tuneKernel) return [];
  const entries = wantedEntries(agentsOnHost(settings.groups));
  const generation = generations.ofNeighbourTable;
  const input: NeighbourTableInput = { labels, entries, generation };
  const programs = { create: "neighbourTable claim", delete: "neighbourTable release" };
  const run = { inputs: { ...input }, outputs: () => ({ generation }), ...programs, input };
  return [new ProgramRun(neighbourTableType, nameOf("neighbour-table"), run, opts)];
}

/** Says who has the stack, and for how long, on an empty volume: labels can only be changed by replacing the object. */
export function declareLease(plan: StackPlan): pulumi.Resource {
  const { nameOf, names, labels, generations, lease: terms, engine } = plan;
  const name = nameOf("lease");
  const parent = new pulumi.ComponentResource("serf:cluster:Lease", name, terms, engine);
  const generation = generations.ofVolume(names.lease);
  const all = {
    ...leaseLabels(labels, terms),
    ...(generation !== undefined && { [generationLabel]: generation }),
  };
  // The new volume has the same name as the old one.
  const options = { parent, deleteBeforeReplace: true };
  new docker.Volume(name, { name: names.lease, labels: labelList(all) }, options);
  return parent;
}
