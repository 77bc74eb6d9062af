import * as pulumi from "@pulumi/pulumi";
import type { GroupSettings } from "../../lib/serf/config.ts";
import { writeJoinConfig } from "./engines.ts";
import { declareMember, type MemberArgs, type MemberContainer, type Members } from "./member.ts";

export interface EngineHostsArgs {
  /** The `host:port` that the agents join: the seed's `endpoint`. */
  readonly joinAddress: pulumi.Input<string>;
  /** One agent for each Docker engine. */
  readonly members: readonly MemberArgs[];
  /** The agents' tags and event handlers. */
  readonly group: GroupSettings;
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
    const { joinAddress, members, group, after } = args;
    const hosts = members.map(({ container }) => container.name);
    super("serf:engines:Hosts", name, { hosts }, opts);

    const config = { part: "hosts", groups: [group], joinAddress } as const;
    this.containers = members.map((member) => {
      const writtenConfig = writeJoinConfig(`${name}-config`, member.engine, config, this);
      const neighbours = after.filter(({ engine }) => engine === member.engine);
      const dependsOn = [
        member.engine.storage,
        writtenConfig,
        ...neighbours.map(({ resource }) => resource),
      ];
      return declareMember(member, { parent: this, dependsOn });
    });
    this.registerOutputs();
  }
}
