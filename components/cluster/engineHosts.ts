import * as pulumi from "@pulumi/pulumi";
import { engineNamed } from "../../lib/docker/engine.ts";
import type { MemberContainer, Members } from "./clusterBase.ts";
import type { HostAgentArgs } from "./hostAgent.ts";
import { declareMember } from "./member.ts";

export interface EngineHostsArgs extends HostAgentArgs {
  /** The containers that are created or replaced before the agent of their engine. */
  readonly after: readonly MemberContainer[];
}

/**
 * The host agents of a multi-engine stack, each in a container on the cluster's network.
 *
 * When all members are replaced, an engine's joiners go first, so that the engine always runs a container on the
 * network. Docker removes an overlay network from an engine along with its last container, even while another container
 * is starting. That container then fails, and its address stays allocated in the Swarm.
 */
export class EngineHosts extends pulumi.ComponentResource implements Members {
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: EngineHostsArgs, opts?: pulumi.ComponentResourceOptions) {
    const { joinAddress, base, after } = args;
    const { hosts, hostGroup } = base.plan.agents;
    super("serf:engines:Hosts", name, { hosts: hosts.map(({ name }) => name) }, opts);

    const config = { part: "hosts", groups: [hostGroup!], joinAddress } as const;
    this.containers = hosts.map((host) => {
      const engine = engineNamed(base.engines, host.engine);
      const written = engine.storage.write(`${name}-config`, config, this);
      const neighbours = after.filter((joiner) => joiner.engine === engine);
      const dependsOn = [engine.storage, written, ...neighbours.map(({ resource }) => resource)];
      return declareMember(base, host, { parent: this, dependsOn });
    });
    this.registerOutputs();
  }
}
