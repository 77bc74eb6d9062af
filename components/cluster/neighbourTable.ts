import * as pulumi from "@pulumi/pulumi";
import type { NeighbourTableInput } from "../../lib/cluster/neighbourTable/limits.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { neighbourTableType } from "../../lib/naming/resourceTypes.ts";
import { ScriptComponent } from "../runtime/runScript.ts";

export interface NeighbourTableArgs {
  /** The stack's labels. */
  readonly labels: Labels;
  /** How many entries the stack's agents need. */
  readonly entries: number;
  /** A new generation enlarges the table again, for example after a reboot. */
  readonly generation: string;
}

/**
 * Keeps the kernel's neighbour table large enough for all stacks on this host, from before the first agent until the
 * last one is gone.
 */
export class NeighbourTable extends ScriptComponent {
  constructor(name: string, args: NeighbourTableArgs, opts?: pulumi.ComponentResourceOptions) {
    const { labels, entries, generation } = args;
    const input: NeighbourTableInput = { labels, entries, generation };
    const scripts = { create: "neighbourTable claim", delete: "neighbourTable release" };
    super(
      neighbourTableType,
      name,
      { ...scripts, input, inputs: { ...input }, outputs: () => ({ generation }) },
      opts,
    );
  }
}
