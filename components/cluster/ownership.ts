import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { generationLabel, labelList, ownershipLabels } from "../../lib/naming/labels.ts";
import { ownershipType } from "../../lib/naming/resourceTypes.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";

/**
 * Records who owns the stack, and for how long, in the labels of an empty volume. Changing them replaces the volume.
 */
export class Ownership extends pulumi.ComponentResource {
  constructor(name: string, plan: StackPlan, opts: pulumi.ComponentResourceOptions) {
    super(ownershipType, name, plan.ownership, opts);

    const volume = plan.names.ownership;
    const generation = plan.generations.ofVolume(volume);
    const labels = labelList({
      ...ownershipLabels(plan.labels, plan.ownership),
      ...(generation !== undefined && { [generationLabel]: generation }),
    });
    // The new volume has the same name as the old one.
    new docker.Volume(name, { name: volume, labels }, { parent: this, deleteBeforeReplace: true });
    this.registerOutputs({ projectId: plan.cluster.projectId });
  }
}
