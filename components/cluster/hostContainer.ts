import * as pulumi from "@pulumi/pulumi";
import type { GroupSettings } from "../../lib/serf/config.ts";
import { hostContainerType } from "../../lib/naming/resourceTypes.ts";
import { runScript } from "../runtime/runScript.ts";
import { writeJoinConfig } from "./engines.ts";
import { declareMember, type MemberArgs, type MemberContainer, type Members } from "./member.ts";

export interface HostContainerArgs {
  /** The `host:port` that the agent joins: the seed's `endpoint`, or its own if it is the first member. */
  readonly joinAddress: pulumi.Input<string>;
  /** The agent's container, which is on the host's network. */
  readonly member: MemberArgs;
  /** The agent's tags, event handlers and RPC port. */
  readonly group: GroupSettings;
  /** The folder of a previous agent process, which is stopped first. Default: there never was such a process. */
  readonly processDir?: string | undefined;
}

/**
 * The host agent in a container, for a Docker engine on another machine, where this program cannot start a process.
 */
export class HostContainer extends pulumi.ComponentResource implements Members {
  readonly revision: pulumi.Output<string>;
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: HostContainerArgs, opts?: pulumi.ComponentResourceOptions) {
    const { joinAddress, member, group, processDir } = args;
    const { container, engine, slot } = member;
    super(hostContainerType, name, { container }, opts);

    const config = { part: "hosts", groups: [group], joinAddress } as const;
    const dependsOn = [writeJoinConfig(`${name}-config`, engine, config, this)];
    if (processDir !== undefined) {
      const stop = (slot?.ready ?? Promise.resolve()).then(() => "hostAgent stop");
      const run = { create: stop, input: { dir: processDir } };
      dependsOn.push(runScript(`${name}-former`, run, { parent: this }));
    }
    const agent = declareMember(member, { parent: this, dependsOn });
    this.revision = agent.resource.id;
    this.containers = [agent];
    this.registerOutputs({ memberName: container.name, address: container.address });
  }
}
