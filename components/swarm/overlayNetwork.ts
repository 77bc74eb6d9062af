import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { SubnetPlan } from "../../lib/docker/subnet.ts";
import type { SwarmPart } from "../../lib/docker/swarm.ts";
import { labelList, type Labels } from "../../lib/naming/labels.ts";
import { runScript } from "../runtime/runScript.ts";

export interface OverlayNetworkArgs {
  /** The network's name in the Swarm. */
  readonly networkName: string;
  /** The network's address plan. */
  readonly subnet: SubnetPlan;
  /** The stack's labels. */
  readonly labels: Labels;
  /** The ID of an existing network that the state has lost. Default: a new one is created. */
  readonly importId?: string | undefined;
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
    const { networkName, subnet, labels, importId, images } = args;
    super("serf:swarm:Network", name, { networkName, labels, subnet }, opts);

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
