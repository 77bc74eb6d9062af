import * as pulumi from "@pulumi/pulumi";
import type { HostAgentInput } from "../../lib/cluster/hostAgent/hostAgent.ts";
import { hostAgentType } from "../../lib/naming/resourceTypes.ts";
import { readRunningAgent } from "../../lib/serf/process.ts";
import { agentOptionsOf } from "../../lib/settings/groups.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { runScript, type ScriptInput } from "../runtime/runScript.ts";
import type { ClusterBase, Members } from "./clusterBase.ts";

export interface HostAgentArgs {
  /** The `host:port` that the agent joins: the seed's `endpoint`, or its own if it is the first member. */
  readonly joinAddress: pulumi.Input<string>;
  /** The network, the volumes and the keys. */
  readonly base: ClusterBase;
}

/** The host-side join: a command starts an agent as a process on the host, and waits until it has joined. */
export class HostAgent extends pulumi.ComponentResource implements Members {
  readonly revision: string;
  readonly containers = [];

  constructor(name: string, args: HostAgentArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan, secrets, engines } = args.base;
    const { gossipKey, rpcToken } = secrets;
    const agent = describeAgent(args);
    const { dir, name: memberName, address, port, rpcPort, generation } = agent;
    super(hostAgentType, name, agent, opts);

    // Pulumi does not record a command that was killed, although its agent may run. So this cleanup command is recorded
    // first.
    const agentToStop = pulumi.secret({ dir, name: memberName, address, port, rpcToken });
    const cleanup = runScript(
      `${name}-cleanup`,
      { identity: { role: "hostCleanup" }, delete: "hostAgent stop", input: agentToStop },
      { parent: this, deletedWith: engines[0].leaveAll },
    );
    const input: ScriptInput<HostAgentInput> = { ...agent, gossipKey, rpcToken };
    const slot = plan.change.addMember(plan.agents.hosts[0]!);
    const start = slot.ready.then(() => "hostAgent start");
    const command = runScript(
      name,
      { create: start, delete: "hostAgent stop", input: pulumi.secret(input) },
      { parent: this, dependsOn: cleanup, deletedWith: cleanup },
    );
    // The command may only make the agent reload.
    const pid = readRunningAgent(dir)?.pid;
    slot.report(knownValue(command.id).then(() => readRunningAgent(dir)?.pid !== pid));
    this.revision = generation;
    this.registerOutputs({ memberName, address, rpcPort, generation });
  }
}

/** The JSON in existing states has the keys in this order; another order would run the command again. */
function describeAgent({ joinAddress, base }: HostAgentArgs) {
  const { agents, generations, names, settings } = base.plan;
  const { tags, container } = agents.hosts[0]!;
  const { name, address, advertised, options } = container;
  const agent = agentOptionsOf(settings, "host");
  return {
    dir: names.hostAgentDir,
    name,
    address,
    port: settings.hostAgentPort,
    profile: settings.profile,
    tags,
    // The binary is copied from this image.
    image: agents.seed.container.image,
    ...(options && { options }),
    ...(agent && { agent }),
    ...(advertised && { advertised }),
    join: joinAddress,
    isFirst: agents.isHostFirst,
    rpcPort: settings.rpcPort,
    labels: base.labels,
    timeout: settings.convergenceTimeout,
    generation: generations.ofHostProcess,
  };
}
