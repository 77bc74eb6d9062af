import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { gossipEndpoint } from "../../lib/serf/config.ts";
import { certificateFile } from "../../lib/apps/balancer/config.ts";
import { imageRef } from "../../lib/serf/image.ts";
import { labelList, leaseLabels } from "../../lib/naming/labels.ts";
import { type Member, compareNames } from "../../lib/serf/members.ts";
import { swarmLeaseType } from "../../lib/naming/resourceTypes.ts";
import type {
  SwarmFormationInput,
  SwarmFormationResult,
  SwarmTasksInput,
} from "../../lib/cluster/swarm/convergence.ts";
import { secretsOf } from "../../lib/settings/apps/app.ts";
import type { SwarmPart } from "../../lib/docker/swarm.ts";
import { taskFile } from "../../lib/cluster/swarm/description.ts";
import { planAppServices, type PlannedService } from "../../lib/cluster/swarm/plan.ts";
import type { ClusterSecrets } from "../cluster/clusterSecrets.ts";
import type { Images } from "../cluster/images.ts";
import { verifyServices } from "../apps/completion.ts";
import { declareEvents } from "../cluster/convergence.ts";
import {
  type DeclaredCluster,
  memberOutput,
  seedOutput,
  type StackOutputs,
} from "../stack/outputs.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { declareProtection } from "../cluster/protection.ts";
import {
  type Printed,
  type ProgramInput,
  ProgramRun,
  runProgram,
  toJson,
} from "../stack/runProgram.ts";
import {
  AgentService,
  declareAgentSecrets,
  declareSecret,
  type SwarmSecret,
} from "./agentService.ts";
import { AppService } from "../apps/appService.ts";
import { declareLogin } from "./registryLogin.ts";

/** Declares the cluster as services of a Swarm; as `index.ts` does for containers. */
export function declareServices(
  plan: StackPlan,
  images: Images,
  secrets: ClusterSecrets,
): DeclaredCluster {
  const { engine, labels, nameOf, names, services, settings } = plan;
  const network = new OverlayNetwork(plan, images, after(plan, declareLease(plan)));
  // The key of the running members is rotated before the services get the secret with the new one: a task that starts with
  // the new key alone could not talk to the others otherwise.
  const environment = { SERF_LABELS: toJson(labels) };
  const rotate = { create: "swarmKey", environment, input: secrets.gossipKey };
  const rotation = new ProgramRun("serf:swarm:KeyRotation", nameOf("key-rotation"), rotate, engine);
  const ofAgents = declareAgentSecrets(plan, secrets, after(plan, rotation));
  const login = declareLogin(plan);
  const ofUsers = declareUserSecrets(plan);
  const certificate = ofUsers.byName.get(settings.balancer?.tls?.certificate ?? "");
  const ofBalancer = certificate ? [{ ...certificate, ...taskFile(certificateFile) }] : [];

  const declare = (service: PlannedService, ...first: readonly pulumi.Resource[]) => {
    const { balancing, image } = service;
    const ref = balancing ? images.balancer!.ref : imageRef(names.prefix, image);
    const args = {
      image: images.pushed.get(ref)!.reference,
      network: network.id,
      secrets: [...ofAgents.files, ...(balancing ? ofBalancer : [])],
    };
    const options = after(plan, network.ready, ofAgents.resource, login, ...first);
    return new AgentService(plan, service, args, options);
  };
  const wait = (awaited: readonly AgentService[]): ProgramInput<SwarmTasksInput> => ({
    services: pulumi.all(awaited.map(({ declared }) => declared)),
    network: names.network,
    labels,
    timeout: settings.convergenceTimeout,
  });
  const first = services.filter(({ role }) => role !== "joiner").map((one) => declare(one));
  // The joiners wait for the tasks of the seed and the hosts: so each node pulls the image once, instead of for each of
  // its tasks at the same moment. Only when the services are created: if only those two were updated, and set back,
  // their new tasks would form a cluster without the joiners.
  const run = { create: "swarmFormation run", input: wait(first), ignoreChanges: ["stdin"] };
  const afterFirst = after(plan, ...first);
  const running = new ProgramRun("serf:swarm:RunningTasks", nameOf("running"), run, afterFirst);
  const apps = new Map<string, AppService>();
  for (const one of planAppServices(settings.groups)) {
    const args = { network: network.id, secrets: ofUsers.byName, running };
    const before = one.app.after.flatMap((group) => apps.get(group)?.answers ?? []);
    const options = after(plan, network.ready, login, ...before);
    apps.set(one.group, new AppService(plan, one, args, options));
  }
  const answers = [...apps.values()].map((app) => app.answers);
  const joiners = services
    .filter(({ role }) => role === "joiner")
    .map((one) => declare(one, running, ...(one.balancing ? answers : [])));

  const members = [...first, ...joiners];
  const incarnations = pulumi.all(members.map(({ incarnation }) => incarnation));
  const input: ProgramInput<SwarmFormationInput> = {
    ...wait(members),
    profile: settings.profile,
    incarnations,
    generation: plan.generations.ofFormation,
  };
  const resultIn = (printed: Printed) =>
    printed.apply((text) =>
      text === undefined ? membersOf(services) : (JSON.parse(text) as SwarmFormationResult),
    );
  const formation = new ProgramRun(
    "serf:swarm:Formation",
    nameOf("formation"),
    {
      inputs: { timeout: settings.convergenceTimeout },
      create: "swarmFormation form",
      input,
      outputs: (printed) => ({ members: resultIn(printed).members }),
    },
    after(plan, ...members),
  );
  const result = resultIn(formation.printed);
  const sent = { sender: result.view, members: result.members, incarnations };
  const events = declareEvents(plan, sent, formation);
  const served = [...apps.values()].map((app) => app.serve(formation));
  const keys = [secrets, ofAgents.resource, ofUsers.resource, login];
  const others = [...keys, network, formation, events, ...apps.values()];
  declareProtection(plan, [...images.all, ...others]);
  return {
    outputs: outputsOf(result, images),
    network: network.name,
    isDone: verifyServices(served, formation.printed),
  };
}

function outputsOf(
  { members, view }: pulumi.Output<SwarmFormationResult>,
  images: Images,
): StackOutputs {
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
      const { name, address } = all.find((one) => one.name === view.name)!;
      return { name, address };
    }),
    members,
  };
}

/**
 * Says in the Swarm who has the stack and for how long. It is a configuration that no service uses, since every manager
 * has those: a volume would stay on the former manager when the stack goes on through another.
 */
function declareLease({ nameOf, labels, lease, engine }: StackPlan): pulumi.Resource {
  const { owner, backend, ttl } = lease;
  const terms = { owner, backend, ttl };
  const name = nameOf("lease");
  const parent = new pulumi.ComponentResource(swarmLeaseType, name, terms, engine);
  // Swarm refuses an empty one.
  const data = Buffer.from(owner).toString("base64");
  const args = { data, labels: labelList(leaseLabels(labels, terms)) };
  new docker.ServiceConfig(name, args, { parent });
  return parent;
}

class OverlayNetwork extends pulumi.ComponentResource {
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;
  /**
   * What services must depend on: it waits, when they have been deleted, until no node has anything of them. Swarm
   * removes a service at once, and its tasks afterwards.
   */
  readonly ready: pulumi.Resource;

  constructor(
    { nameOf, names, labels, settings, generations }: StackPlan,
    images: Images,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const [name, networkName, { subnet }] = [nameOf("network"), names.network, settings];
    super("serf:swarm:Network", name, { networkName, labels, subnet }, opts);

    // A network that the state has lost is taken over.
    const lost = generations.lostNetwork(networkName);
    const network = new docker.Network(
      name,
      {
        name: networkName,
        driver: "overlay",
        attachable: true,
        // Complete: what Docker adds would count as a change after a refresh.
        ipamConfigs: [{ subnet: subnet.cidr, gateway: subnet.gateway }],
        labels: labelList(labels),
      },
      { parent: this, deleteBeforeReplace: true, ...(lost && { import: lost }) },
    );
    const removal: SwarmPart = { network: networkName, labels };
    const run = { delete: "swarmRemoval", input: removal };
    const options = { parent: this, dependsOn: [network, ...images.ready] };
    this.ready = runProgram(`${name}-removal`, run, options);
    this.name = network.name;
    this.id = network.id;
    this.registerOutputs({ networkId: network.id });
  }
}

/** Declares the entries of the setting `secrets` that apps and the balancer use, as secrets of the Swarm. */
function declareUserSecrets(plan: StackPlan) {
  const { nameOf, settings, labels } = plan;
  const { groups, balancer, secrets } = settings;
  const byName = new Map<string, SwarmSecret>();
  if (Object.keys(secrets).length === 0) return { byName };
  const name = nameOf("app-secrets");
  const resource = new pulumi.ComponentResource("serf:swarm:UserSecrets", name, {}, after(plan));
  const ofApps = groups.flatMap(({ app }) => (app ? secretsOf(app) : []));
  const used = [...ofApps, balancer?.tls?.certificate].filter((one) => one !== undefined);
  for (const one of new Set(used)) {
    byName.set(one, declareSecret(`${name}-${one}`, secrets[one]!, labels, resource));
  }
  return { byName, resource };
}

/** The members that services would have; on each node there is one, and of nodes there is one. */
function membersOf(services: readonly PlannedService[]): SwarmFormationResult {
  const members = services.flatMap(({ name, replicas = 1, conduct: { tags } }) =>
    Array.from({ length: replicas }, (_, index): Member => ({
      name: `${name}.${index + 1}`,
      address: "",
      status: "alive",
      tags,
    })),
  );
  const { name } = members.find(({ tags }) => tags["role"] === "host")!;
  return { members, view: { kind: "container", name } };
}
