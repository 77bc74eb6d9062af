import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { ReleaseInput } from "../../lib/apps/release/input.ts";
import type { Stored } from "../../lib/docker/storedEngines.ts";
import { runScript } from "../runtime/runScript.ts";

export interface ReleaseArgs {
  /** The apps, the balancers and the engines. */
  readonly input: pulumi.Input<Stored<ReleaseInput>>;
}

/** Starts the new containers of its apps and switches traffic to them at once, or rolls back. */
export class Release extends pulumi.ComponentResource {
  readonly command: local.Command;

  constructor(name: string, args: ReleaseArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:Release", name, {}, opts);

    // The output of the last run is the record of the previous release.
    this.command = runScript(
      name,
      { create: "release", input: args.input, remembers: true },
      // Standard error has the output of the apps' `release` commands, with secrets that nobody could know to mask.
      { parent: this, additionalSecretOutputs: ["stderr"] },
    );
    this.registerOutputs();
  }
}
