import * as pulumi from "@pulumi/pulumi";
import { clusterSecretsType } from "../../lib/naming/resourceTypes.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import { runScript, type ScriptOutput } from "../runtime/runScript.ts";

export interface ClusterSecretsArgs {
  /** A new number generates a new gossip key. */
  readonly keyRotation: number;
  /** The gossip key in base64; empty for no encryption. Default: one is generated. */
  readonly gossipKey?: pulumi.Input<string> | undefined;
  /** The hashes of the keys that the stack has had, for the next run. Default: none. */
  readonly usedKeys?: readonly string[];
}

/** The gossip key and the RPC token of the agents, both as Pulumi secrets. */
export class ClusterSecrets extends pulumi.ComponentResource {
  readonly gossipKey: pulumi.Output<string>;
  readonly rpcToken: pulumi.Output<string>;

  constructor(name: string, args: ClusterSecretsArgs, opts?: pulumi.ComponentResourceOptions) {
    const { keyRotation, gossipKey, usedKeys = [] } = args;
    // For the policy `encrypted-gossip`, which cannot see the key in the preview of a new stack.
    const inputs = { keyRotation, ...(gossipKey === noKey && { encryptGossip: false }) };
    super(clusterSecretsType, name, inputs, opts);

    const generate = (secretName: string, triggers: unknown[]) => {
      const run = { create: "secrets", triggers, logging: "none" } as const;
      const { stdout } = runScript(`${name}-${secretName}`, run, {
        parent: this,
        additionalSecretOutputs: ["stdout"],
        // Another command line, for example in a later version of this project, must not generate a new secret.
        ignoreChanges: ["create"],
      });
      const printed: ScriptOutput = stdout;
      return pulumi.secret(printed.apply((text) => text ?? ""));
    };
    this.gossipKey =
      gossipKey === undefined ? generate("gossip-key", [keyRotation]) : pulumi.secret(gossipKey);
    this.rpcToken = generate("rpc-token", []);
    this.registerOutputs({ usedKeys: pulumi.secret(usedKeys) });
  }
}
