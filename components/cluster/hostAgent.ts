import * as pulumi from "@pulumi/pulumi";
import { hostAgentType } from "../../lib/naming/resourceTypes.ts";
import type { HostAgentIdentity, HostAgentInput } from "../../lib/cluster/hostAgent/hostAgent.ts";
import { readRunningAgent } from "../../lib/serf/process.ts";
import type { Slot } from "../rollout/change.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { runScript } from "../runtime/runScript.ts";
import type { Members } from "./member.ts";

export interface HostAgentArgs {
  /** The `host:port` that the agent joins: the seed's `endpoint`, or its own if it is the first member. */
  readonly joinAddress: pulumi.Input<string>;
  /** The agent's name, ports, tags and folder, and the image from which its binary is copied. */
  readonly agent: Omit<HostAgentInput, "join" | "gossipKey" | "rpcToken">;
  /** The key that encrypts gossip, a secret. */
  readonly gossipKey: pulumi.Input<string>;
  /** The token for the agent's RPC, a secret. */
  readonly rpcToken: pulumi.Input<string>;
  /** The command that stops the agent in a destroy, together with the other members. Default: it is stopped by itself. */
  readonly stoppedWith?: pulumi.Resource;
  /** The agent's place in the change. Default: it is started or restarted at once. */
  readonly slot?: Slot | undefined;
}

/** The host-side join: a command starts an agent as a process on the host, and waits until it has joined. */
export class HostAgent extends pulumi.ComponentResource implements Members {
  readonly revision: string;
  readonly containers = [];

  constructor(name: string, args: HostAgentArgs, opts?: pulumi.ComponentResourceOptions) {
    const { joinAddress: join, gossipKey, rpcToken, stoppedWith, slot } = args;
    const { isFirst, rpcPort, labels, timeout, generation, ...agent } = args.agent;
    // The JSON of existing stacks has the keys in this order; another order would run the command again.
    const settings = { ...agent, join, isFirst, rpcPort, labels, timeout, generation };
    // A diff shows the same tags for the other members.
    super(hostAgentType, name, settings, { ...opts, hideDiffs: ["tags"] });

    // Pulumi does not record a command that was killed, although its agent may run. So this cleanup command is recorded
    // first.
    const identity: Omit<HostAgentIdentity, "rpcToken"> = {
      dir: agent.dir,
      name: agent.name,
      address: agent.address,
      port: agent.port,
    };
    const cleanup = runScript(
      `${name}-cleanup`,
      { delete: "hostAgent stop", input: pulumi.secret({ ...identity, rpcToken }) },
      { parent: this, ...(stoppedWith && { deletedWith: stoppedWith }) },
    );
    const input = pulumi.secret({ ...settings, gossipKey, rpcToken });
    const start = (slot?.ready ?? Promise.resolve()).then(() => "hostAgent start");
    const command = runScript(
      name,
      { create: start, delete: "hostAgent stop", input },
      { parent: this, dependsOn: cleanup, deletedWith: cleanup },
    );
    // The command may only make the agent reload.
    const pid = readRunningAgent(agent.dir)?.pid;
    slot?.report(knownValue(command.id).then(() => readRunningAgent(agent.dir)?.pid !== pid));
    this.revision = generation;
    this.registerOutputs({ memberName: agent.name, address: agent.address, rpcPort, generation });
  }
}
