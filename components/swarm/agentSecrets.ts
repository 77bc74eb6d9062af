import * as pulumi from "@pulumi/pulumi";
import { basename } from "node:path";
import { rpcConfigFile, taskFile } from "../../lib/cluster/swarm/description.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import { keyringPath, rpcConfig, tokenPath } from "../../lib/serf/config.ts";
import { keyringFile } from "../../lib/serf/keyring.ts";
import type { GivenIdentity } from "../runtime/resourceRecord.ts";
import { declareSecret, type SecretFile } from "./files.ts";

export interface AgentSecretsArgs {
  /** The key that encrypts gossip. */
  readonly gossipKey: pulumi.Output<string>;
  /** The token for the agents' RPC. */
  readonly rpcToken: pulumi.Output<string>;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** The gossip key and the RPC token as Swarm secrets, which only the agents' tasks can read. */
export class AgentSecrets extends pulumi.ComponentResource {
  /** The secrets as a task mounts them. */
  readonly files: readonly SecretFile[];

  constructor(name: string, args: AgentSecretsArgs, opts?: pulumi.ComponentResourceOptions) {
    const { gossipKey, rpcToken, labels } = args;
    super("serf:swarm:Secrets", name, {}, opts);

    const file = (
      id: string,
      path: string,
      content: pulumi.Output<string>,
      identity?: GivenIdentity,
    ): SecretFile => ({
      ...declareSecret(`${name}-${id}`, content, labels, this, identity),
      ...taskFile(basename(path)),
    });
    const keyring = gossipKey.apply((key) => keyringFile([key]));
    this.files = [
      file("keyring", keyringPath, keyring, { role: "keyring" }),
      file("rpc-config", rpcConfigFile, rpcToken.apply(rpcConfig)),
      file("rpc-token", tokenPath, rpcToken),
    ];
    this.registerOutputs();
  }
}
