import * as pulumi from "@pulumi/pulumi";
import type { EngineRosterInput, EngineRosterResult } from "../../lib/cluster/containers/guests.ts";
import type { NamedEngine } from "../../lib/docker/host.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { ScriptComponent } from "../runtime/runScript.ts";

export interface EngineRosterArgs {
  /** The engines that are currently configured. */
  readonly engines: readonly NamedEngine[];
  /** The stack's labels. */
  readonly labels: Labels;
}

/**
 * Finds the members on engines that were removed from the setting `engines`. Pulumi deletes them last, so the
 * convergence check must allow for them.
 */
export class EngineRoster extends ScriptComponent {
  /** Undefined if there are none. */
  readonly leaving: pulumi.Output<EngineRosterResult["leaving"] | undefined>;

  constructor(name: string, args: EngineRosterArgs, opts?: pulumi.ComponentResourceOptions) {
    const input: EngineRosterInput = { engines: args.engines, labels: args.labels };
    // The output of the last run says which engines it listed.
    super("serf:engines:Roster", name, { create: "engineRoster", input, remembers: true }, opts);
    this.leaving = this.printed.apply((text = "{}") => {
      // In states of format 1 the output has only the engines.
      const result = JSON.parse(text) as Partial<EngineRosterResult>;
      return result.leaving?.length ? result.leaving : undefined;
    });
  }
}
