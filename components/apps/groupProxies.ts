/** The containers that give each group a stable address; decision 16 in docs/contributing/decisions.md says why. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { proxyCapability, type ProxyCheckInput } from "../../lib/apps/groupProxy.ts";
import type { BuiltImagePlan } from "../../lib/apps/plan/images.ts";
import { portArgs, settledPorts } from "../../lib/cluster/containers/ports.ts";
import type { NamedEngine } from "../../lib/docker/host.ts";
import { storedEngine, storedVariables } from "../../lib/docker/storedEngines.ts";
import { proxyRole } from "../../lib/naming/labels.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import type { PublishedPort } from "../../lib/settings/program/publishedPorts.ts";
import { runScript, type ScriptInput } from "../runtime/runScript.ts";
import { declareAppImage } from "./appImages.ts";
import { supportArgs, type SupportContainer } from "./supportContainer.ts";

interface GroupProxy {
  /** The container's ID. */
  readonly container: pulumi.Output<string>;
  readonly engine: NamedEngine | undefined;
  readonly alias: PlannedProxy["alias"];
}

export interface GroupProxiesArgs {
  /** One proxy for each name of a group, on each engine that has instances of the group. */
  readonly proxies: readonly PlannedProxy[];
  /** The image of the Go program in `docker/proxy`. */
  readonly image: BuiltImagePlan;
  /** The name of that image's resource. */
  readonly imageName: string;
  /** The name of the command that tries the image on an engine. */
  readonly checkName: string;
  /**
   * What must succeed before a proxy is replaced. A failure makes Pulumi stop wherever it is, which may be between the
   * deletion of a proxy and the creation of the next.
   */
  readonly after: Promise<pulumi.Resource[]>;
  /** How many proxies may be replaced at once; undefined for all. */
  readonly maxUnavailable: number | undefined;
}

interface PlannedProxy extends SupportContainer {
  readonly group: string;
  /** The name of the group's network. */
  readonly network: pulumi.Input<string>;
  /** Undefined if Docker chooses it. */
  readonly address: string | undefined;
  /** Undefined for the proxy that has the group's own name. */
  readonly alias: string | undefined;
  /** The host ports that lead to the group. */
  readonly ports: readonly PublishedPort[];
}

/** The group proxies. A new proxy forwards to all running instances, until the release sends it the list of instances. */
export class GroupProxies extends pulumi.ComponentResource {
  readonly byGroup: ReadonlyMap<string, readonly GroupProxy[]>;

  constructor(name: string, args: GroupProxiesArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:GroupProxies", name, {}, opts);

    const engines = [...new Set(args.proxies.map(({ engine }) => engine))];
    const image = declareAppImage(args.imageName, args.image, engines, this);
    const checks = engines.map((engine) => {
      const { labels } = args.proxies[0]!;
      const input: ScriptInput<ProxyCheckInput> = { image: image.idOn(engine.name), labels };
      const run = { create: "proxyCheck", input, environment: storedVariables(engine) };
      return runScript(perEngineName(engine, args.checkName), run, { parent: this });
    });
    const containers: docker.Container[] = [];
    const declare = (proxy: PlannedProxy): GroupProxy => {
      const { engine } = proxy;
      const previous = containers[containers.length - (args.maxUnavailable ?? Infinity)] ?? [];
      const dependsOn = args.after.then((resources) => resources.concat(checks, previous));
      const container = new docker.Container(
        proxy.resource,
        containerArgs(proxy, image.idOn(engine.name)),
        {
          parent: this,
          provider: engine.link.providers.docker,
          deleteBeforeReplace: true,
          dependsOn,
          ignoreChanges: settledPorts(proxy.ports.map(portArgs), proxy.recordedPorts),
        },
      );
      containers.push(container);
      return { container: container.id, engine: storedEngine(engine), alias: proxy.alias };
    };
    const groups = Map.groupBy(args.proxies, ({ group }) => group);
    this.byGroup = new Map([...groups].map(([group, proxies]) => [group, proxies.map(declare)]));
    this.registerOutputs();
  }
}

function containerArgs(proxy: PlannedProxy, image: pulumi.Input<string>): docker.ContainerArgs {
  const { group, alias, network, address: ipv4Address, ports } = proxy;
  // By `proxies.GROUP`, a proxy tells the group's other proxies from its instances.
  const aliases = [alias ?? group, `proxies.${group}`];
  return {
    ...supportArgs(proxy, proxyRole, group, { memory: 64, cpus: 1 }),
    image,
    command: ["serve", group, ...(alias === undefined ? [] : [alias])],
    capabilities: { drops: ["ALL"], adds: [proxyCapability] },
    sysctls: { "net.ipv4.ip_forward": "1" },
    // For resetting its connections. By default the provider kills a container.
    destroyGraceSeconds: 10,
    ...(ports.length > 0 && { ports: ports.map(portArgs) }),
    networkMode: "bridge",
    networksAdvanced: [{ name: network, aliases, ...(ipv4Address && { ipv4Address }) }],
  };
}
