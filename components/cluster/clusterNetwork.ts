import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { appRole, generationLabel, labelList, roleLabel } from "../../lib/naming/labels.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";

/** The network that the members share, and any additional networks that a layer requests. */
export class ClusterNetwork extends pulumi.ComponentResource {
  /** A resource that uses this name also depends on the additional networks. */
  readonly networkName: pulumi.Output<string>;

  constructor(name: string, plan: StackPlan, opts: pulumi.ComponentResourceOptions) {
    const { extension, generations, labels, settings } = plan;
    const { subnet } = settings;
    const networkName = plan.names.network;
    // Only the networks wait for the dependencies, so that the component is registered in the meantime.
    const { dependsOn = [], ...ownOpts } = opts;
    super("serf:cluster:Network", name, { networkName, labels, subnet }, ownOpts);

    const declare = (resource: string, name: string, role: object, args: docker.NetworkArgs) =>
      new docker.Network(
        resource,
        {
          ...args,
          name,
          labels: labelList({ ...labels, ...role, [generationLabel]: generations.ofNetwork(name) }),
        },
        // The subnets of the old and the new network would overlap.
        { parent: this, dependsOn, deleteBeforeReplace: true },
      );
    const { cidr, gateway, dynamicRange: ipRange } = subnet;
    const driver = hasEngineList(settings)
      ? { driver: "overlay", attachable: true }
      : { driver: "bridge" };
    const ipamConfigs = [{ subnet: cidr, gateway, ipRange }];
    const network = declare(name, networkName, {}, { ...driver, ipamConfigs });
    // Docker chooses their subnets.
    const others = extension.networks.map((other) =>
      declare(other, other, { [roleLabel]: appRole }, { driver: "bridge" }),
    );
    this.networkName = pulumi
      .all([network.name, ...others.map(({ name }) => name)])
      .apply(([name]) => name!);
    this.registerOutputs({ networkName: this.networkName, networkId: network.id });
  }
}
