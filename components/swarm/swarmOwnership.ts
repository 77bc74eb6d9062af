import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { labelList, ownershipLabels } from "../../lib/naming/labels.ts";
import { swarmOwnershipType } from "../../lib/naming/resourceTypes.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";

/** Records who owns the stack in a Swarm config, which every manager has. A volume would stay on one manager. */
export class SwarmOwnership extends pulumi.ComponentResource {
  constructor(name: string, plan: StackPlan, opts: pulumi.ComponentResourceOptions) {
    const { owner, backend, ttl, autoPorts } = plan.ownership;
    const record = { owner, backend, ttl, autoPorts };
    super(swarmOwnershipType, name, record, opts);

    // Swarm refuses an empty config.
    const data = Buffer.from(owner).toString("base64");
    const labels = labelList(ownershipLabels(plan.labels, record));
    new docker.ServiceConfig(name, { data, labels }, { parent: this });
    this.registerOutputs({ projectId: plan.cluster.projectId });
  }
}
