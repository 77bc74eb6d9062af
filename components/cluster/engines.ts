import type * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { requiredEntries } from "../../lib/cluster/neighbourTable/demand.ts";
import type { NeighbourTableInput } from "../../lib/cluster/neighbourTable/limits.ts";
import type { DissolveInput } from "../../lib/cluster/teardown/teardown.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { registryOf } from "../../lib/docker/images/registry.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import { neighbourTableType } from "../../lib/naming/resourceTypes.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { agentsOnHost } from "../../lib/settings/groups.ts";
import { type EngineLink, linkEngine } from "../planning/engine/engineLink.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { runScript, type ScriptArgs, ScriptComponent, toJson } from "../runtime/runScript.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import type { ClusterNetwork } from "./clusterNetwork.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";
import { declareImageCopy } from "./imageBuild.ts";
import type { Images } from "./images.ts";
import { Storage } from "./storage.ts";

export interface StackEngine extends Engine {
  readonly link: EngineLink;
  readonly network: ClusterNetwork;
  readonly storage: Storage;
  /** The `deletedWith` target of the members: when a destroy reaches it, they all leave at once. */
  readonly leaveAll: pulumi.Resource;
}

/** The engines of a stack; the seed is on the first. */
export type StackEngines = readonly [StackEngine, ...StackEngine[]];

/** Declares each engine's volumes, and the command that removes its members in a destroy. */
export function declareEngines(
  plan: StackPlan,
  images: Images,
  secrets: ClusterSecrets,
  network: ClusterNetwork,
): StackEngines {
  const { cluster, generations, isHidden, settings } = plan;
  const [main, ...others] = plan.engines;
  const linkTo = ({ name, address }: Engine) => {
    if (name === undefined) return plan.link;
    return linkEngine(cluster, address, isHidden, settings.engines, registryOf(settings), name);
  };
  const declare = (
    engine: Engine,
    link: EngineLink,
    dependencies: readonly pulumi.Resource[] = [],
  ): StackEngine => {
    const needed = [...images.ready, ...dependencies];
    const args = { plan, engine, image: images.refs[0]!, secrets, needed };
    const storage = new Storage(perEngineName(engine, plan.nameOf("storage")), args, link);
    identify(storage, { engine: engine.name });
    const members = toJson({ labels: plan.labels, volumes: storage.files.volumes });
    const run: ScriptArgs = {
      identity: { role: "leaveAll", engine: engine.name },
      delete: "configurations dissolve",
      environment: { SERF_CONFIGURATIONS: members },
      input: dissolveInput(plan, secrets),
    };
    const transforms = link.transforms && { transforms: link.transforms };
    // Not part of `Storage`, whose files are written while Docker creates the network.
    const leaveAll = runScript(perEngineName(engine, plan.nameOf("departure")), run, {
      ...cluster.options,
      ...transforms,
      dependsOn: [storage, network, ...table],
    });
    return { ...engine, link, network, storage, leaveAll };
  };
  const table = declareNeighbourTable(plan);
  // Members are deleted before the network is replaced. A gossip key change in the same `up` would rotate through them
  // at the same time, so the command that writes the key waits for the network. Only the first `up` saves time by not
  // waiting, and it has no members yet.
  const existingNetwork = generations.recorded.networks.has(plan.names.network) ? [network] : [];
  const link = linkTo(main);
  // If another engine used to be the first, this engine's pulled images stay declared. Otherwise Pulumi would remove
  // them while members still use them.
  const hasPulled = plan.recorded.pulledImages.some(({ engine }) => engine === main.name);
  const pulled = hasPulled ? pullImages(plan, main, images, link) : [];
  const first = declare(main, link, [...existingNetwork, ...pulled]);
  const rest = others.map((engine) => {
    const link = linkTo(engine);
    // The first engine rotates the gossip key, which only one engine may do at a time.
    return declare(engine, link, [...pullImages(plan, engine, images, link), first.storage]);
  });
  return [first, ...rest];
}

/** It has the host agent even if the settings have none: after a failed `up` the previous one may still run. */
function dissolveInput(
  { agents, cluster, names, settings }: StackPlan,
  { rpcToken }: ClusterSecrets,
): pulumi.Input<Pick<DissolveInput, "host" | "retainData">> {
  const { retainData, hostAgentPort: port, subnet } = settings;
  if (hasEngineList(settings) || !cluster.mayHaveProcess) return { retainData };
  const address = agents.hosts[0]?.container.address ?? subnet.gateway;
  const host = { dir: names.hostAgentDir, name: names.host, address, port, rpcToken };
  return pulumi.output({ retainData, host });
}

function pullImages(
  plan: StackPlan,
  engine: Engine,
  images: Images,
  link: EngineLink,
): docker.RemoteImage[] {
  const ids = pulledImageIds(plan, engine, images.refs);
  const target = { engine: { ...engine, link }, labels: plan.labels, after: images.ready };
  return images.refs.map((image, index) => {
    const copy = declareImageCopy(ids[index]!, { ...target, image }, plan.cluster.options);
    return identify(copy, { role: "pulledImage" });
  });
}

/** An image keeps its resource when others are added or removed, since a replaced resource takes its image with it. */
function pulledImageIds(
  { nameOf, recorded }: StackPlan,
  engine: Engine,
  refs: readonly string[],
): string[] {
  const firstId = nameOf(perEngineName(engine, "image"));
  const pulled = recorded.pulledImages.filter((image) => image.engine === engine.name);
  const kept = refs.map((ref) => pulled.find((image) => image.ref === ref)?.resource);
  const free = refs
    .map((_, index) => (index === 0 ? firstId : `${firstId}-${index}`))
    .filter((id) => !kept.includes(id));
  return kept.map((id) => id ?? free.shift()!);
}

/** Keeps the kernel's neighbour table large enough for all stacks on this host, from before the first agent until the last is gone. */
export function declareNeighbourTable(
  plan: Pick<StackPlan, "nameOf" | "settings" | "labels" | "generations" | "link">,
): pulumi.Resource[] {
  const { nameOf, settings, labels, generations, link } = plan;
  if (!settings.tuneKernel) return [];
  const entries = requiredEntries(agentsOnHost(settings.groups));
  // A new generation enlarges the table again, for example after a reboot.
  const generation = generations.ofNeighbourTable;
  const input: NeighbourTableInput = { labels, entries, generation };
  const scripts = { create: "neighbourTable claim", delete: "neighbourTable release" };
  const run = { ...scripts, input, inputs: { ...input }, outputs: () => ({ generation }) };
  return [new ScriptComponent(neighbourTableType, nameOf("neighbour-table"), run, link)];
}
