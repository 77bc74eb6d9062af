/** The containers that give each group a stable address; decision 16 in docs/decisions.md says why. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { BuiltImagePlan } from "../../lib/apps/plan/images.ts";
import type { NamedEngine } from "../../lib/docker/scope.ts";
import { proxyRole } from "../../lib/naming/labels.ts";
import type { AppPort } from "../../lib/settings/publishedPorts.ts";
import { declareAppImage } from "./appImages.ts";
import { proxyOptions, supportArgs, type SupportContainer } from "./supportContainer.ts";

interface GroupProxy {
  /** The container's ID. */
  readonly container: pulumi.Output<string>;
  readonly engine: NamedEngine | undefined;
}

export interface GroupProxiesArgs {
  /** One proxy for each group on each engine that has instances of the group. */
  readonly proxies: readonly PlannedProxy[];
  /** The image of the Go program in `images/proxy`. */
  readonly image: BuiltImagePlan;
  /** The name of that image's resource. */
  readonly imageName: string;
}

interface PlannedProxy extends SupportContainer {
  readonly group: string;
  /** The name of the group's network. */
  readonly network: pulumi.Input<string>;
  /** Undefined if Docker chooses it. */
  readonly address: string | undefined;
  /** The group's other names. */
  readonly aliases: readonly string[];
  /** The host ports that lead to the group. */
  readonly ports: readonly AppPort[];
}

/** The group proxies. The release starts each proxy and sends it the list of instances. */
export class GroupProxies extends pulumi.ComponentResource {
  readonly byGroup: ReadonlyMap<string, readonly GroupProxy[]>;

  constructor(name: string, args: GroupProxiesArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:GroupProxies", name, {}, opts);

    const engines = [...new Set(args.proxies.map(({ engine }) => engine))];
    const image = declareAppImage(args.imageName, args.image, engines, this);
    const declare = (proxy: PlannedProxy): GroupProxy => {
      const { group, network, address: ipv4Address, aliases, ports, engine } = proxy;
      const container = new docker.Container(
        proxy.resource,
        {
          ...supportArgs(proxy, proxyRole, group, { memory: 64, cpus: 1 }),
          image: image.idOn(engine.named?.name),
          command: ["serve", group],
          // For the NAT rules of its own network namespace.
          capabilities: { drops: ["ALL"], adds: ["CAP_NET_ADMIN"] },
          sysctls: { "net.ipv4.ip_forward": "1" },
          // The provider reads published ports only from a running container, and would otherwise see them as removed.
          ...(ports.length > 0 ? { ports: portArgs(ports) } : { start: false, mustRun: false }),
          networkMode: "bridge",
          networksAdvanced: [
            { name: network, aliases: [group, ...aliases], ...(ipv4Address && { ipv4Address }) },
          ],
        },
        proxyOptions(proxy, this),
      );
      return { container: container.id, engine: engine.named };
    };
    const groups = Map.groupBy(args.proxies, ({ group }) => group);
    this.byGroup = new Map([...groups].map(([group, proxies]) => [group, proxies.map(declare)]));
    this.registerOutputs();
  }
}

/** In the order in which the provider reads them back. Another order would be a change. */
function portArgs(ports: readonly AppPort[]): docker.types.input.ContainerPort[] {
  return ports
    .toSorted((a, b) => a.internal - b.internal || a.protocol.localeCompare(b.protocol))
    .map(({ internal, port: external, address: ip, protocol }) => ({
      internal,
      external,
      ip,
      protocol,
    }));
}
