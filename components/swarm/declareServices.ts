import * as pulumi from "@pulumi/pulumi";
import type { SwarmFormationResult, SwarmTasksInput } from "../../lib/cluster/swarm/convergence.ts";
import type { PlannedService } from "../../lib/cluster/swarm/plan.ts";
import { keyRotationType } from "../../lib/naming/resourceTypes.ts";
import { rpcPort } from "../../lib/serf/config.ts";
import { imageRef } from "../../lib/serf/image.ts";
import { compareNames } from "../../lib/output/names.ts";
import { gossipEndpoint } from "../../lib/serf/start.ts";
import { ClusterSecrets } from "../cluster/clusterSecrets.ts";
import { declareImages, type Images } from "../cluster/images.ts";
import { declareEvents } from "../cluster/memberEvents.ts";
import { Protection } from "../cluster/protection.ts";
import {
  type DeclaredCluster,
  type DeclaredLayer,
  memberOutput,
  seedOutput,
  type StackOutputs,
} from "../runtime/outputs.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { ScriptComponent, type ScriptInput, toJson } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { ownershipId } from "../../lib/naming/names.ts";
import { AgentSecrets } from "./agentSecrets.ts";
import { AgentService } from "./agentService.ts";
import type { SecretFile } from "./files.ts";
import { Formation } from "./formation.ts";
import { OverlayNetwork } from "./overlayNetwork.ts";
import { declareLogin, serviceAuth } from "./registryLogin.ts";
import { SwarmOwnership } from "./swarmOwnership.ts";

/** What exists before the joiners' services, and what a layer's services can use. */
export interface SwarmBase {
  readonly network: OverlayNetwork;
  /** Undefined if the services need no new login to the registry. */
  readonly login: pulumi.Resource | undefined;
  /** Completes when the tasks of the seed and of the host agents are running. */
  readonly running: pulumi.Resource;
}

/** What a layer has declared on the base. */
export interface SwarmLayer {
  /** The additional secrets and dependencies of the joiners' services, by group. */
  readonly groups: ReadonlyMap<string, ServiceNeeds>;
  /** Declares what follows the formation of the cluster. */
  readonly finish: (formation: Formation) => DeclaredLayer;
}

interface ServiceNeeds {
  readonly secrets: readonly SecretFile[];
  readonly dependsOn: readonly pulumi.Resource[];
}

/** Declares the cluster as services of a Swarm, as `index.ts` does for containers. */
export function declareServices(
  plan: StackPlan,
  declareLayer: (base: SwarmBase) => SwarmLayer,
): DeclaredCluster {
  const { link, extension, generations, labels, nameOf, names, services, settings } = plan;
  const images = declareImages(plan);
  const secrets = new ClusterSecrets(nameOf("secrets"), plan);
  const { gossipKey, rpcToken } = secrets;
  const ownership = new SwarmOwnership(nameOf(ownershipId), plan, link);
  const networkArgs = { plan, images: images.ready };
  const network = new OverlayNetwork(nameOf("network"), networkArgs, optionsAfter(plan, ownership));
  // The running members rotate their key before the services get the new secret: a task with only the new key could not
  // talk to the others otherwise.
  const rotate = {
    create: "swarmKey",
    environment: { SERF_LABELS: toJson(labels) },
    input: gossipKey,
  };
  const rotation = new ScriptComponent(keyRotationType, nameOf("key-rotation"), rotate, link);
  const keys = new AgentSecrets(
    nameOf("swarm-secrets"),
    { gossipKey, rpcToken, labels },
    optionsAfter(plan, rotation),
  );
  const login = declareLogin(plan);

  const declare = (service: PlannedService, needs: Partial<ServiceNeeds> = {}) => {
    const { group } = service;
    const ref = extension.groups.get(group)?.image ?? imageRef(names.prefix, service.image);
    const args = {
      service,
      tasks: { ...settings, labels, subnet: settings.subnet.cidr },
      image: images.pushed.get(ref)!.reference,
      network: network.id,
      secrets: [...keys.files, ...(needs.secrets ?? [])],
      auth: serviceAuth(plan, nameOf(group)),
    };
    const options = optionsAfter(plan, network.ready, keys, login, ...(needs.dependsOn ?? []));
    return identify(new AgentService(nameOf(group), args, options), { group });
  };
  const first = services.filter(({ role }) => role !== "joiner").map((service) => declare(service));
  const running = declareRunningTasks(plan, first);
  const layer = declareLayer({ network, login, running });
  const joiners = services
    .filter(({ role }) => role === "joiner")
    .map((service) => {
      const { secrets = [], dependsOn = [] } = layer.groups.get(service.group) ?? {};
      return declare(service, { secrets, dependsOn: [running, ...dependsOn] });
    });

  const all = [...first, ...joiners];
  const revisions = pulumi.all(all.map(({ revision }) => revision));
  const check = {
    ...tasksOf(plan, all),
    profile: settings.profile,
    revisions,
    generation: generations.ofFormation,
  };
  const formation = new Formation(
    nameOf("formation"),
    { check, planned: services },
    optionsAfter(plan, ...all),
  );
  const route = { ...eventRoute(formation.result, services), containers: [check.generation] };
  const events = declareEvents(plan, route, formation);
  // A handler may set tags, which the output `members` has.
  const final =
    events && new Formation(nameOf("final-formation"), { check, planned: services, events }, link);
  const { resources, isDone } = layer.finish(formation);
  new Protection(nameOf("protection"), plan, [
    ...images.all,
    secrets,
    keys,
    login,
    network,
    formation,
    events,
    final,
    ...resources,
  ]);
  const outputs = { ...outputsOf((final ?? formation).result, images), network: network.name };
  return { outputs, stableSeed: outputs.seed, isDone };
}

/** Each task is a member with a name of its own, and a change of tags replaces the tasks. */
function eventRoute(
  formed: pulumi.Output<SwarmFormationResult>,
  services: readonly PlannedService[],
) {
  const members = formed.members.apply((all) =>
    all.map(({ name, address, tags }) => ({
      name,
      group: tags["role"]!,
      address: `${address}:${rpcPort}`,
    })),
  );
  return {
    sender: formed.view.name.apply(
      (name) => ({ kind: "container", name, engine: undefined }) as const,
    ),
    members,
    groups: services.map(({ group }) => group),
  };
}

/**
 * The joiners wait for the first tasks, so that each node pulls the image once, and not for all of its tasks at the same
 * moment. They do so only when the services are created: if an update of the first services alone were rolled back, their
 * new tasks would form a cluster without the others.
 */
function declareRunningTasks(plan: StackPlan, first: readonly AgentService[]): pulumi.Resource {
  const commandOptions = { ignoreChanges: ["stdin"] };
  const run = { create: "swarmFormation run", input: tasksOf(plan, first), commandOptions };
  const options = optionsAfter(plan, ...first);
  return new ScriptComponent("serf:swarm:RunningTasks", plan.nameOf("running"), run, options);
}

function tasksOf(
  { names, labels, settings }: StackPlan,
  services: readonly AgentService[],
): ScriptInput<SwarmTasksInput> {
  return {
    services: pulumi.all(services.map(({ declared }) => declared)),
    network: names.network,
    labels,
    timeout: settings.convergenceTimeout,
  };
}

function outputsOf(
  { members, view }: pulumi.Output<SwarmFormationResult>,
  images: Images,
): Omit<StackOutputs, "network"> & { readonly seed: DeclaredCluster["stableSeed"] } {
  return {
    image: images.main.id,
    seed: members.apply((all) => {
      const seed = all.find(({ tags }) => tags["role"] === "seed")!;
      return seedOutput(seed, gossipEndpoint(seed));
    }),
    joiners: members.apply((all) =>
      all
        .filter(({ tags }) => tags["role"] !== "seed" && tags["role"] !== "host")
        .toSorted((a, b) => compareNames(a.name, b.name))
        .map(memberOutput),
    ),
    host: pulumi.all([view, members]).apply(([view, all]) => {
      const { name, address } = all.find((member) => member.name === view.name)!;
      return { name, address };
    }),
    members,
  };
}
