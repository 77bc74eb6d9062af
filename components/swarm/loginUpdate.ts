import * as pulumi from "@pulumi/pulumi";
import type { SwarmLoginInput } from "../../lib/cluster/swarm/inventory.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { ScriptComponent } from "../runtime/runScript.ts";

export interface LoginUpdateArgs {
  /** The stack's labels. */
  readonly labels: Labels;
  /** The registry's address, the user and the password. */
  readonly login: SwarmLoginInput["login"];
}

/** Gives the running services a new login to their registry. */
export class LoginUpdate extends ScriptComponent {
  constructor(name: string, args: LoginUpdateArgs, opts?: pulumi.ComponentResourceOptions) {
    const input: SwarmLoginInput = { labels: args.labels, login: args.login };
    super(
      "serf:swarm:RegistryLogin",
      name,
      { create: "swarmLogin", input: pulumi.secret(input) },
      opts,
    );
  }
}
