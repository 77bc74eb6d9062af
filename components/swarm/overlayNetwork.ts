import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { SwarmPart } from "../../lib/docker/swarm.ts";
import { labelList } from "../../lib/naming/labels.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { runScript } from "../runtime/runScript.ts";

export interface OverlayNetworkArgs {
  readonly plan: StackPlan;
  /** The images of the services, which are removed only after the last task. */
  readonly images: readonly pulumi.Resource[];
}

/** The network of a cluster whose members are the tasks of Swarm services. */
export class OverlayNetwork extends pulumi.ComponentResource {
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;
  /**
   * Services must depend on this resource. On delete it waits until their tasks are gone from all nodes: Swarm removes
   * a service immediately, but its tasks later.
   */
  readonly ready: pulumi.Resource;

  constructor(name: string, args: OverlayNetworkArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan, images } = args;
    const { generations, labels } = plan;
    const { subnet } = plan.settings;
    const networkName = plan.names.network;
    super("serf:swarm:Network", name, { networkName, labels, subnet }, opts);

    // The state may have lost an existing network.
    const importId = generations.lostNetwork(networkName);
    const network = new docker.Network(
      name,
      {
        name: networkName,
        driver: "overlay",
        attachable: true,
        // Fully specified: values that Docker fills in would show as a change after a refresh.
        ipamConfigs: [{ subnet: subnet.cidr, gateway: subnet.gateway }],
        labels: labelList(labels),
      },
      { parent: this, deleteBeforeReplace: true, ...(importId && { import: importId }) },
    );
    const removal: SwarmPart = { network: networkName, labels };
    const run = { delete: "swarmRemoval", input: removal };
    const options = { parent: this, dependsOn: [network, ...images] };
    this.ready = runScript(`${name}-removal`, run, options);
    this.name = network.name;
    this.id = network.id;
    this.registerOutputs({ networkId: network.id });
  }
}
