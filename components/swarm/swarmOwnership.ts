import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import {
  labelList,
  type Labels,
  ownershipLabels,
  type OwnershipRecord,
} from "../../lib/naming/labels.ts";
import { swarmOwnershipType } from "../../lib/naming/resourceTypes.ts";

export interface SwarmOwnershipArgs {
  /** The owner, the backend and the time to live. */
  readonly record: OwnershipRecord;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** Records who owns the stack in a Swarm config, which every manager has. A volume would stay on one manager. */
export class SwarmOwnership extends pulumi.ComponentResource {
  constructor(name: string, args: SwarmOwnershipArgs, opts?: pulumi.ComponentResourceOptions) {
    const { owner, backend, ttl, autoPorts } = args.record;
    const record = { owner, backend, ttl, autoPorts };
    super(swarmOwnershipType, name, record, opts);

    // Swarm refuses an empty config.
    const data = Buffer.from(owner).toString("base64");
    const labels = labelList(ownershipLabels(args.labels, record));
    new docker.ServiceConfig(name, { data, labels }, { parent: this });
    this.registerOutputs();
  }
}
