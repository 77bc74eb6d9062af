import type * as pulumi from "@pulumi/pulumi";
import type { Images } from "../cluster/images.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";

/**
 * For a new subnet Pulumi replaces the network, and first deletes all members, without asking the rollout. A failure would
 * leave them deleted, so the network follows the images, and takes turns with the program's other resources.
 *
 * @returns the network's additional dependencies.
 */
export function prepareNewSubnet(
  { cluster, nameOf, recorded, settings }: StackPlan,
  images: Images,
): readonly pulumi.Resource[] {
  const { subnet } = recorded.allocation;
  if (subnet === undefined || subnet === settings.subnet.cidr) return [];
  cluster.userTasks?.replaceAllMembersWith(nameOf("network"));
  return images.ready;
}
