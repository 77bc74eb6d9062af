import * as pulumi from "@pulumi/pulumi";
import type { Labels } from "../../lib/naming/labels.ts";
import { declareSecret, type SwarmSecret } from "../swarm/files.ts";

export interface UserSecretsArgs {
  /** The values, by name. */
  readonly secrets: ReadonlyMap<string, string>;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** The entries of the setting `secrets` that apps and the balancer use, as Swarm secrets. */
export class UserSecrets extends pulumi.ComponentResource {
  readonly byName: ReadonlyMap<string, SwarmSecret>;

  constructor(name: string, args: UserSecretsArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:swarm:UserSecrets", name, {}, opts);

    this.byName = new Map(
      [...args.secrets].map(([key, value]) => [
        key,
        declareSecret(`${name}-${key}`, value, args.labels, this),
      ]),
    );
    this.registerOutputs();
  }
}
