import * as pulumi from "@pulumi/pulumi";
import type { Labels } from "../../lib/naming/labels.ts";
import { ScriptComponent, toJson } from "../runtime/runScript.ts";

export interface KeyRotationArgs {
  /** The key that the members are to use. */
  readonly gossipKey: pulumi.Input<string>;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** Rotates the gossip key of the running tasks. New tasks get it from a secret. */
export class KeyRotation extends ScriptComponent {
  constructor(name: string, args: KeyRotationArgs, opts?: pulumi.ComponentResourceOptions) {
    const environment = { SERF_LABELS: toJson(args.labels) };
    super(
      "serf:swarm:KeyRotation",
      name,
      { create: "swarmKey", environment, input: args.gossipKey },
      opts,
    );
  }
}
