import type * as pulumi from "@pulumi/pulumi";
import { replacedMembers } from "../../lib/cluster/rollout/plan.ts";
import { unlessRolling, type StackPlan } from "../planning/model/stackPlan.ts";
import { ownershipId } from "../../lib/naming/names.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import type { ClusterBase } from "./clusterBase.ts";
import { ClusterNetwork } from "./clusterNetwork.ts";
import { ClusterSecrets } from "./clusterSecrets.ts";
import { declareWorkloadVolumes, imageMountsOf } from "./dataVolumes.ts";
import { declareEngines } from "./engines.ts";
import type { Images } from "./images.ts";
import { declareHostAgent } from "./joinHost.ts";
import { Ownership } from "./ownership.ts";
import { declareCleanup } from "./protection.ts";
import { refuseFurtherChildren } from "./resourceOptions.ts";

/** Declares what must exist before the first member. */
export function declareBase(plan: StackPlan, images: Images): ClusterBase {
  const { agents, labels, nameOf } = plan;
  const secrets = new ClusterSecrets(nameOf("secrets"), plan);
  const ownership = new Ownership(nameOf(ownershipId), plan, plan.link);
  // Before the network, so that a destroy deletes it last. The volumes do not wait: the provider pauses after each deletion.
  const cleanup = declareCleanup(plan);
  const dependsOn = [cleanup, promised(beforeNetwork(plan, images))];
  const network = new ClusterNetwork(nameOf("network"), plan, { ...plan.link, dependsOn });
  const engines = declareEngines(plan, images, secrets, network);
  const [{ link, storage }] = engines;
  const base: ClusterBase = {
    network: network.networkName,
    provider: link.providers.docker,
    labels,
    plan,
    images,
    secrets,
    engines,
    volumes: declareWorkloadVolumes(plan, engines),
    imageMounts: imageMountsOf(plan, images),
    firstHost: undefined,
    options: { ...link, dependsOn: [storage] },
    resources: [secrets, ownership, network, ...engines.map(({ storage }) => storage)],
  };
  refuseFurtherChildren(...images.all, ...base.resources);
  if (!agents.isHostFirst) return base;

  const firstHost = declareHostAgent(base, agents.gateway, []);
  const options = { ...link, dependsOn: [storage, ...unlessRolling(plan, firstHost)] };
  return { ...base, firstHost, options };
}

/**
 * Pulumi deletes the members when it replaces their network, without asking the rollout. A failure would leave them deleted,
 * so the network follows the images, and takes turns with the program's other resources.
 */
async function beforeNetwork(plan: StackPlan, images: Images): Promise<readonly pulumi.Resource[]> {
  const { change, cluster, nameOf, recorded, settings } = plan;
  if (replacedMembers(plan).length === 0) return [];
  await change.layerImages;
  if (recorded.allocation.subnet === settings.subnet.cidr) return [];
  cluster.userTasks?.replaceAllMembersWith(nameOf("network"));
  return images.ready;
}
