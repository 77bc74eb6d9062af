import * as pulumi from "@pulumi/pulumi";
import type {
  RemovedEnginesInput,
  RemovedEnginesResult,
} from "../../lib/cluster/containers/guests.ts";
import type { NamedEngine } from "../../lib/docker/host.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { ScriptComponent } from "../runtime/runScript.ts";

export interface RemovedEnginesArgs {
  /** The engines that are currently configured. */
  readonly engines: readonly NamedEngine[];
  /** The stack's labels. */
  readonly labels: Labels;
}

/**
 * Finds the members on engines that were removed from the setting `engines`. Pulumi deletes them last, so the
 * convergence check must allow for them.
 */
export class RemovedEngines extends ScriptComponent {
  /** Undefined if there are none. */
  readonly leaving: pulumi.Output<RemovedEnginesResult["leaving"] | undefined>;

  constructor(name: string, args: RemovedEnginesArgs, opts: pulumi.ComponentResourceOptions) {
    const input: RemovedEnginesInput = { engines: args.engines, labels: args.labels };
    // The output of the last run says which engines it listed.
    super("serf:engines:Roster", name, { create: "engineRoster", input, remembers: true }, opts);
    this.leaving = this.printed.apply((text = "{}") => {
      // In states of format 1 the output has only the engines.
      const result = JSON.parse(text) as Partial<RemovedEnginesResult>;
      return result.leaving?.length ? result.leaving : undefined;
    });
  }
}
