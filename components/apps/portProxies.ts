import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { addressesOf } from "../../lib/apps/balancer/ports.ts";
import { portArgs, settledPorts } from "../../lib/cluster/containers/ports.ts";
import { portProxyRole } from "../../lib/naming/labels.ts";
import { dataFolder } from "../../lib/serf/config.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { httpPort } from "../../lib/settings/apps/ports.ts";
import { supportArgs, type SupportContainer } from "./supportContainer.ts";

export interface PortProxiesArgs {
  /** One container for each port of the host. */
  readonly proxies: readonly (SupportContainer & { readonly port: number })[];
  /** The host's address at which the ports are published. */
  readonly address: string;
  /** The common prefix of the balancers' names. */
  readonly balancers: string;
  /** The ID of the balancer's image, which has HAProxy. */
  readonly image: pulumi.Input<string>;
  /** The volume with the balancers' sockets. */
  readonly dataVolume: string;
  /** The name of the cluster's network. */
  readonly network: pulumi.Input<string>;
}

/**
 * Keeps the host's ports open while several balancers are replaced; `docker/balancer/port.cfg` says how. A proxy
 * depends only on its port and address, so that no other change interrupts its connections.
 */
export class PortProxies extends pulumi.ComponentResource {
  /** The IDs of the containers. */
  readonly containers: readonly pulumi.Output<string>[];

  constructor(name: string, args: PortProxiesArgs, opts?: pulumi.ComponentResourceOptions) {
    const { proxies, address, balancers, image, dataVolume, network } = args;
    super("serf:cluster:HeldPorts", name, {}, opts);

    this.containers = proxies.map((proxy) => {
      const ports = addressesOf(address).map((ip) =>
        portArgs({ internal: httpPort, port: proxy.port, address: ip, protocol: "tcp" }),
      );
      return new docker.Container(
        proxy.resource,
        {
          // An idle proxy takes 30 MiB.
          ...supportArgs(proxy, portProxyRole, balancerGroup, { memory: 512, cpus: 2 }),
          image,
          entrypoints: ["haproxy"],
          command: ["-db", "-f", "/etc/port.cfg"],
          envs: [`BALANCER=${balancers}`, `PORT=${proxy.port}`],
          volumes: [{ volumeName: dataVolume, containerPath: dataFolder, readOnly: true }],
          ports,
          networkMode: "bridge",
          networksAdvanced: [{ name: network }],
        },
        {
          parent: this,
          provider: proxy.engine.link.providers.docker,
          deleteBeforeReplace: true,
          // What it uses of the image is in its labels; see `portProxyLabels`.
          ignoreChanges: [
            ...(proxy.isRunning ? ["image"] : []),
            ...settledPorts(ports, proxy.recordedPorts),
          ],
        },
      ).id;
    });
    this.registerOutputs();
  }
}
