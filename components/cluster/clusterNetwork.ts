import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { appRole, generationLabel, labelList, roleLabel } from "../../lib/naming/labels.ts";
import { appNetworks } from "../../lib/settings/groups.ts";
import type { StackPlan } from "../stack/plan.ts";

/** The network that the members share, with its complete address plan, and those that some apps have for themselves. */
export class ClusterNetwork extends pulumi.ComponentResource {
  /** Whoever uses it depends on the networks of apps as well. */
  readonly networkName: pulumi.Output<string>;

  constructor(
    { nameOf, names, labels, settings, generations }: StackPlan,
    { dependsOn = [], ...opts }: pulumi.ComponentResourceOptions,
  ) {
    const { subnet, engines, groups } = settings;
    const [resource, networkName] = [nameOf("network"), names.network];
    // Registered at once, since all members wait for the network.
    super("serf:cluster:Network", resource, { networkName, labels, subnet }, opts);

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
    const driver =
      engines.length > 0 ? { driver: "overlay", attachable: true } : { driver: "bridge" };
    const ipamConfigs = [{ subnet: cidr, gateway, ipRange }];
    const network = declare(resource, networkName, {}, { ...driver, ipamConfigs });
    const others = appNetworks(groups, networkName).map((name) =>
      declare(name, name, { [roleLabel]: appRole }, { driver: "bridge" }),
    );
    this.networkName = pulumi
      .all([network.name, ...others.map(({ name }) => name)])
      .apply(([name]) => name!);
    this.registerOutputs({ networkName: this.networkName, networkId: network.id });
  }
}
