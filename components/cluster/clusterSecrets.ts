import * as pulumi from "@pulumi/pulumi";
import { usedKeys } from "../../lib/cluster/preflight/retiredKeys.ts";
import type { Role } from "../../lib/naming/identity.ts";
import { clusterSecretsType } from "../../lib/naming/resourceTypes.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { runScript, type ScriptOutput } from "../runtime/runScript.ts";

/** The gossip key and the RPC token of the agents, both as Pulumi secrets. */
export class ClusterSecrets extends pulumi.ComponentResource {
  readonly gossipKey: pulumi.Output<string>;
  readonly rpcToken: pulumi.Output<string>;

  constructor(name: string, { cluster, settings, recorded }: StackPlan) {
    const { keyRotation, encryptGossip } = settings;
    const gossipKey = encryptGossip ? (cluster.gossipKey ?? settings.gossipKey) : noKey;
    // For the policy `encrypted-gossip`, which cannot see the key in the preview of a new stack.
    const inputs = { keyRotation, ...(gossipKey === noKey && { encryptGossip: false }) };
    // Without the engine's options: another address would change the commands' environment, and so generate new secrets.
    super(clusterSecretsType, name, inputs, cluster.options);

    const generate = (secretName: string, role: Role, triggers: unknown[]) => {
      const run = { identity: { role }, create: "secrets", triggers, logging: "none" } as const;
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
      gossipKey === undefined
        ? generate("gossip-key", "gossipKey", [keyRotation])
        : pulumi.secret(gossipKey);
    this.rpcToken = generate("rpc-token", "rpcToken", []);
    // The hashes of the keys that the stack has had, for the next run.
    this.registerOutputs({ usedKeys: pulumi.secret(usedKeys(recorded)) });
  }
}
