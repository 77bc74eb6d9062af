import * as pulumi from "@pulumi/pulumi";
import { portProxyLabels } from "../../lib/apps/balancer/image.ts";
import { addressesOf, portProxyName, proxiedPorts } from "../../lib/apps/balancer/ports.ts";
import { portArgs } from "../../lib/cluster/containers/ports.ts";
import { portProxyRole } from "../../lib/naming/labels.ts";
import { serviceName } from "../../lib/naming/names.ts";
import { dataFolder } from "../../lib/serf/config.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { httpPort } from "../../lib/settings/apps/ports.ts";
import type { StackEngine } from "../cluster/engines.ts";
import type { Images } from "../cluster/images.ts";
import type { AppsPlan } from "./layer.ts";
import { declareSupportContainer } from "./supportContainer.ts";

export interface PortProxiesArgs {
  /** The plan of a stack with several balancers. */
  readonly plan: AppsPlan;
  /** Includes the balancer's image, which has HAProxy. */
  readonly images: Images;
  readonly engine: StackEngine;
}

/**
 * Keeps the host's ports open while several balancers are replaced; `docker/balancer/port.cfg` says how. A proxy
 * depends only on its port and address, so that no other change interrupts its connections.
 */
export class PortProxies extends pulumi.ComponentResource {
  /** The IDs of the containers, one for each port. */
  readonly containers: readonly pulumi.Output<string>[];

  constructor(name: string, args: PortProxiesArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:HeldPorts", name, {}, opts);

    const { plan, images, engine } = args;
    const { names, generations } = plan;
    const { settings, apps, image } = plan.balancer!;
    const balancers = serviceName(names.prefix, balancerGroup);
    this.containers = proxiedPorts(settings, apps).map((port) => {
      // What it uses of the image is in its labels.
      const ignoreChanges = generations.runs(portProxyName(balancers, port)) ? ["image"] : [];
      return declareSupportContainer(
        plan,
        portProxyName(balancerGroup, port),
        {
          engine,
          role: portProxyRole,
          group: balancerGroup,
          // An idle proxy takes 30 MiB.
          limits: { memory: 512, cpus: 2 },
          labels: portProxyLabels(),
          image: images.all.find(({ ref }) => ref === image.ref)!.id,
          entrypoints: ["haproxy"],
          command: ["-db", "-f", "/etc/port.cfg"],
          envs: [`BALANCER=${balancers}`, `PORT=${port}`],
          // It has the balancers' sockets.
          volumes: [{ volumeName: names.volumes.data, containerPath: dataFolder, readOnly: true }],
          ports: addressesOf(settings.address).map((address) =>
            portArgs({ internal: httpPort, port, address, protocol: "tcp" }),
          ),
          networkMode: "bridge",
          networksAdvanced: [{ name: engine.network.networkName }],
        },
        { parent: this, ignoreChanges },
      ).id;
    });
    this.registerOutputs();
  }
}
