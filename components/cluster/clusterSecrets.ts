import * as pulumi from "@pulumi/pulumi";
import { clusterSecretsType } from "../../lib/naming/resourceTypes.ts";
import type { StackPlan } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";

/** The secrets of the agents, and of Pulumi: the gossip key, in base64, and the RPC token. */
export class ClusterSecrets extends pulumi.ComponentResource {
  readonly gossipKey: pulumi.Output<string>;
  readonly rpcToken: pulumi.Output<string>;

  constructor({ cluster, settings, nameOf }: StackPlan) {
    const { keyRotation } = settings;
    const name = nameOf("secrets");
    // Without engine options: another engine address would change the commands' environment and generate new secrets.
    super(clusterSecretsType, name, { keyRotation }, cluster.options);

    const generate = (what: string, triggers: unknown[]) => {
      const run = { create: "secrets", triggers, logging: "none" } as const;
      const { stdout } = runProgram(`${name}-${what}`, run, {
        parent: this,
        additionalSecretOutputs: ["stdout"],
        // Another command line, for example in a later version of this project, must not generate a new secret.
        ignoreChanges: ["create"],
      });
      // In a unit test of a program nothing is printed.
      return pulumi.secret(stdout.apply((text?: string) => text ?? ""));
    };
    // A new number generates a new key.
    const given = cluster.gossipKey ?? settings.gossipKey;
    this.gossipKey =
      given === undefined ? generate("gossip-key", [keyRotation]) : pulumi.secret(given);
    this.rpcToken = generate("rpc-token", []);
  }
}
