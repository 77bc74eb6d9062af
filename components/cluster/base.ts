/** Declares what must exist before the first member, and decides what the members wait for. */
import * as pulumi from "@pulumi/pulumi";
import { replacedMembers } from "../../lib/cluster/rollout/plan.ts";
import { checkExtraJoiners, extraGroupSettings } from "../../lib/cluster/plan/extraJoiners.ts";
import { leaveQueueOf } from "../../lib/cluster/rollout/plan.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { unlessRolling, type StackPlan } from "../planning/model/stackPlan.ts";
import { ClusterNetwork } from "./clusterNetwork.ts";
import { declareWorkloadVolumes, imageMountsOf } from "./dataVolumes.ts";
import { declareEngines, type StackEngines } from "./engines.ts";
import { declareHostAgent } from "./hostAgentArgs.ts";
import type { Images } from "./images.ts";
import type { Members } from "./member.ts";
import type { MemberBase } from "./memberBase.ts";
import { memberLifecycle } from "./memberLifecycle.ts";
import type { Seed } from "./seed.ts";
import { declareCleanup, declareOwnership, declareSecrets, networkArgs } from "./wiring.ts";

export interface ClusterBase extends MemberBase {
  /** The name of the cluster's Docker network, for containers of your own. */
  readonly network: pulumi.Output<string>;
  /** The provider of the Docker engine that runs the seed, for resources of your own. */
  readonly provider: pulumi.ProviderResource;
  readonly images: Images;
  readonly seedOptions: pulumi.ComponentResourceOptions;
  readonly joinersOptions: pulumi.ComponentResourceOptions;
  /** For the `index.ts` of releases before 0.5.0. `Joiners` applies the setting `join` itself. */
  readonly configuredJoinAddress: (seed: Seed) => pulumi.Input<string> | undefined;
  /**
   * Declares the host agent; undefined if the host does not join.
   *
   * @param joinAddress the `host:port` that it joins.
   */
  readonly joinHost: (joinAddress: pulumi.Input<string>, joiners: Members) => Members | undefined;
  /** The resources of the base that a destroy must not delete before its safety checks. */
  readonly resources: readonly pulumi.Resource[];
}

export function declareBase(plan: StackPlan, images: Images): ClusterBase {
  const { agents, cluster, nameOf, settings } = plan;
  const secrets = declareSecrets(plan);
  const ownership = declareOwnership(plan);
  // Before the network, so that a destroy deletes it last. The volumes do not wait: the provider pauses after each deletion.
  const cleanup = declareCleanup(plan);
  const dependsOn = beforeReplacing(plan, images).then((needed) => [cleanup, ...needed]);
  const networkOptions = { ...plan.link, dependsOn };
  const network = new ClusterNetwork(nameOf("network"), networkArgs(plan), networkOptions);
  const engines = declareEngines(plan, images, secrets, network);
  const base = memberBaseOf(plan, images, engines);

  // With `join: gateway` the roles are swapped: the host agent comes first, and the containers join it.
  const firstHost = agents.isHostFirst
    ? declareHostAgent(plan, base, { joinAddress: agents.gateway, secrets })
    : undefined;
  const [{ link, storage }] = engines;
  const seedOptions = { ...link, dependsOn: [storage, ...unlessRolling(plan, firstHost)] };
  const joinAddressOf = (given: pulumi.Input<string>) => {
    if (settings.join === "gateway") return agents.gateway;
    return settings.join === "dns" ? pulumi.output(given).apply(() => agents.seed.name) : given;
  };
  return {
    ...base,
    network: network.networkName,
    provider: link.providers.docker,
    images,
    seedOptions,
    // With several engines a joiner depends on its own engine only, so that a lost engine can be dropped from the state.
    joinersOptions: hasEngineList(settings) ? cluster.options : seedOptions,
    joinAddressOf,
    configuredJoinAddress: (seed) => (settings.join === "ip" ? undefined : joinAddressOf(seed.ip)),
    joinHost: (joinAddress, joiners) =>
      firstHost ?? declareHostAgent(plan, base, { joinAddress, secrets, joiners }),
    resources: [secrets, ownership, network, ...engines.map(({ storage }) => storage)],
  };
}

/**
 * What the network, and so every member, waits for if members are replaced. A failure makes Pulumi stop wherever it is,
 * which may be between the deletion of a member and the creation of the next. So all images come first.
 */
async function beforeReplacing(
  plan: StackPlan,
  images: Images,
): Promise<readonly pulumi.Resource[]> {
  const { layerImages, recorded, settings } = plan;
  if (replacedMembers(plan).length === 0) return [];
  await layerImages.promise;
  // Members wait for their own images anyway, but Pulumi deletes them when it replaces the network.
  return recorded.allocation.subnet === settings.subnet.cidr ? [] : images.ready;
}

function memberBaseOf(plan: StackPlan, images: Images, engines: StackEngines): MemberBase {
  const { agents, labels, nameOf, names, settings } = plan;
  const members = [agents.seed, ...agents.joiners, ...agents.hosts];
  const volumes = declareWorkloadVolumes(plan, engines);
  const mountsOf = imageMountsOf(plan, images);
  return {
    names,
    nameOf,
    labels,
    engines,
    subnet: settings.subnet,
    limits: settings.limits,
    profile: settings.profile,
    groupSettings: (name) =>
      agents.joinerGroups.find(({ group }) => group === name) ?? extraGroupSettings(settings, name),
    checkCount: (group) => checkExtraJoiners(settings, group),
    groups: agents.groups,
    planned: new Map(members.map((member) => [member.name, member])),
    lifecycleOf: (member) => memberLifecycle(plan, member, volumes, mountsOf(member)),
    leaveQueueOf: (joiner, index) => leaveQueueOf(plan, joiner, index),
  };
}
