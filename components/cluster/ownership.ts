import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import {
  generationLabel,
  labelList,
  type Labels,
  ownershipLabels,
  type OwnershipRecord,
} from "../../lib/naming/labels.ts";

export interface OwnershipArgs {
  /** The owner, the backend, the time to live and the ports. */
  readonly record: OwnershipRecord;
  /** The volume's name on the engine. */
  readonly volume: string;
  /** A new generation recreates the volume; undefined if the stack did not create it. */
  readonly generation: string | undefined;
  /** The stack's labels. */
  readonly labels: Labels;
}

/**
 * Records who owns the stack, and for how long, in the labels of an empty volume. Changing them replaces the volume.
 */
export class Ownership extends pulumi.ComponentResource {
  constructor(name: string, args: OwnershipArgs, opts?: pulumi.ComponentResourceOptions) {
    const { record, volume, generation } = args;
    super("serf:cluster:Lease", name, record, opts);

    const labels = labelList({
      ...ownershipLabels(args.labels, record),
      ...(generation !== undefined && { [generationLabel]: generation }),
    });
    // The new volume has the same name as the old one.
    new docker.Volume(name, { name: volume, labels }, { parent: this, deleteBeforeReplace: true });
    this.registerOutputs();
  }
}
