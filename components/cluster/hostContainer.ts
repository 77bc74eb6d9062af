import * as pulumi from "@pulumi/pulumi";
import { hostContainerType } from "../../lib/naming/resourceTypes.ts";
import { runScript } from "../runtime/runScript.ts";
import type { MemberContainer, Members } from "./clusterBase.ts";
import type { HostAgentArgs } from "./hostAgent.ts";
import { declareMember } from "./member.ts";

/** The host agent in a container on the host's network, for a Docker engine on which this program cannot start a process. */
export class HostContainer extends pulumi.ComponentResource implements Members {
  readonly revision: pulumi.Output<string>;
  readonly containers: readonly MemberContainer[];

  constructor(name: string, args: HostAgentArgs, opts?: pulumi.ComponentResourceOptions) {
    const { joinAddress, base } = args;
    const { agents, change, cluster, generations, names, recorded } = base.plan;
    const host = agents.hosts[0]!;
    const { container } = host;
    super(hostContainerType, name, { container }, opts);

    const config = { part: "hosts", groups: [agents.hostGroup!], joinAddress } as const;
    const dependsOn = [base.engines[0].storage.write(`${name}-config`, config, this)];
    // The agent may have been a process until now.
    if (cluster.mayHaveProcess) {
      const stop = change.slotOf(host.name).ready.then(() => "hostAgent stop");
      const run = { create: stop, input: { dir: names.hostAgentDir } };
      // After a failed change to a process, the state still has this command, which has to run again.
      const hasProcess = recorded.hostAgentIn === "process";
      const rerun = hasProcess && { triggers: [generations.ofContainer(host.name)] };
      const options = { parent: this, ...(!hasProcess && { ignoreChanges: ["triggers"] }) };
      dependsOn.push(runScript(`${name}-former`, { ...run, ...rerun }, options));
    }
    const agent = declareMember(base, host, { parent: this, dependsOn });
    this.revision = agent.resource.id;
    this.containers = [agent];
    this.registerOutputs({ memberName: container.name, address: container.address });
  }
}
