import * as pulumi from "@pulumi/pulumi";
import { processLimit } from "../../lib/cluster/containers/description.ts";
import type { ProcessLimitsInput } from "../../lib/cluster/containers/lifecycle.ts";
import { processLimitsType } from "../../lib/naming/resourceTypes.ts";
import { type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";

export interface ProcessLimitsArgs {
  /** The IDs of the containers, all on one engine. */
  readonly containers: readonly pulumi.Input<string>[];
  /** A new generation sets the limits again. */
  readonly generation: string;
}

/** Limits the number of processes in containers, for which the provider has no input. */
export class ProcessLimits extends ScriptComponent {
  constructor(name: string, args: ProcessLimitsArgs, opts: pulumi.ComponentResourceOptions) {
    const { generation } = args;
    const input: ScriptInput<ProcessLimitsInput> = {
      containers: pulumi.all([...args.containers]),
      limit: processLimit,
      generation,
    };
    super(
      processLimitsType,
      name,
      { create: "processLimits", input, foldsInput: true, outputs: () => ({ generation }) },
      opts,
    );
  }
}
