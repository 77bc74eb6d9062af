import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { SubnetPlan } from "../../lib/docker/subnet.ts";
import {
  appRole,
  generationLabel,
  labelList,
  type Labels,
  roleLabel,
} from "../../lib/naming/labels.ts";

export interface ClusterNetworkArgs {
  /** The network's name on the engine. */
  readonly networkName: string;
  /** The network's complete address plan. */
  readonly subnet: SubnetPlan;
  /** Whether the network is an overlay that spans a Swarm's engines. Otherwise it is a bridge. */
  readonly isOverlay: boolean;
  /** The names of additional bridge networks, whose subnets Docker chooses. */
  readonly otherNetworks: readonly string[];
  /** The stack's labels. */
  readonly labels: Labels;
  /** Returns a network's generation; a new one recreates the network. */
  readonly generationOf: (network: string) => string;
}

/** The network that the members share, and any additional networks that a layer requests. */
export class ClusterNetwork extends pulumi.ComponentResource {
  /** A resource that uses this name also depends on the additional networks. */
  readonly networkName: pulumi.Output<string>;

  constructor(name: string, args: ClusterNetworkArgs, opts: pulumi.ComponentResourceOptions = {}) {
    const { networkName, subnet, isOverlay, otherNetworks, labels, generationOf } = args;
    // Only the networks wait for the dependencies, so that the component is registered in the meantime.
    const { dependsOn = [], ...ownOpts } = opts;
    super("serf:cluster:Network", name, { networkName, labels, subnet }, ownOpts);

    const declare = (resource: string, name: string, role: object, args: docker.NetworkArgs) =>
      new docker.Network(
        resource,
        {
          ...args,
          name,
          labels: labelList({ ...labels, ...role, [generationLabel]: generationOf(name) }),
        },
        // The subnets of the old and the new network would overlap.
        { parent: this, dependsOn, deleteBeforeReplace: true },
      );
    const { cidr, gateway, dynamicRange: ipRange } = subnet;
    const driver = isOverlay ? { driver: "overlay", attachable: true } : { driver: "bridge" };
    const ipamConfigs = [{ subnet: cidr, gateway, ipRange }];
    const network = declare(name, networkName, {}, { ...driver, ipamConfigs });
    const others = otherNetworks.map((other) =>
      declare(other, other, { [roleLabel]: appRole }, { driver: "bridge" }),
    );
    this.networkName = pulumi
      .all([network.name, ...others.map(({ name }) => name)])
      .apply(([name]) => name!);
    this.registerOutputs({ networkName: this.networkName, networkId: network.id });
  }
}
