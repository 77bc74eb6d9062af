/** The containers that give each group a stable address; decision 16 in docs/contributing/decisions.md says why. */
import * as pulumi from "@pulumi/pulumi";
import { proxyCapability, type ProxyCheckInput } from "../../lib/apps/groupProxy.ts";
import { planSupportImage } from "../../lib/apps/plan/images.ts";
import type { PlannedProxy } from "../../lib/apps/plan/proxies.ts";
import { portArgs } from "../../lib/cluster/containers/ports.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import type { NamedEngine } from "../../lib/docker/host.ts";
import { storedEngine, storedVariables } from "../../lib/docker/storedEngines.ts";
import { proxyRole } from "../../lib/naming/labels.ts";
import { perEngineName, proxyImage } from "../../lib/naming/names.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import type { StackEngines } from "../cluster/engines.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import { runScript, type ScriptInput } from "../runtime/runScript.ts";
import { declareAppImage } from "./appImages.ts";
import type { AppsPlan } from "./layer.ts";
import { declareSupportContainer } from "./supportContainer.ts";
import { budgetOf } from "../../lib/settings/maxUnavailable.ts";

interface GroupProxy {
  /** The container's ID. */
  readonly container: pulumi.Output<string>;
  readonly engine: NamedEngine | undefined;
  readonly alias: PlannedProxy["alias"];
}

export interface GroupProxiesArgs {
  readonly plan: AppsPlan;
  readonly proxies: readonly PlannedProxy[];
  readonly engines: StackEngines;
  /**
   * What must succeed before a proxy is replaced. A failure makes Pulumi stop wherever it is, which may be between the
   * deletion of a proxy and the creation of the next.
   */
  readonly after: Promise<pulumi.Resource[]>;
}

/**
 * The group proxies, whose program is in `docker/proxy`. A new proxy forwards to all running instances, until the release
 * sends it the list of instances.
 */
export class GroupProxies extends pulumi.ComponentResource {
  readonly byGroup: ReadonlyMap<string, readonly GroupProxy[]>;

  constructor(name: string, args: GroupProxiesArgs, opts?: pulumi.ComponentResourceOptions) {
    super("serf:cluster:GroupProxies", name, {}, opts);

    const { plan, proxies } = args;
    const { labels, nameOf, settings } = plan;
    const engines = [...new Set(proxies.map(({ engine }) => engineNamed(args.engines, engine)))];
    const imagePlan = planSupportImage(plan, proxyImage, "proxy");
    const image = declareAppImage(nameOf(`${proxyImage}-image`), imagePlan, engines, this);
    const checks = engines.map((engine) => {
      const input: ScriptInput<ProxyCheckInput> = { image: image.idOn(engine.name), labels };
      const run = {
        identity: { engine: engine.name },
        create: "proxyCheck",
        input,
        environment: storedVariables(engine),
      };
      return runScript(perEngineName(engine, nameOf("proxy-check")), run, { parent: this });
    });
    const containers: pulumi.Resource[] = [];
    const declare = (proxy: PlannedProxy): GroupProxy => {
      const { id, group, app, alias, address: ipv4Address } = proxy;
      const engine = engineNamed(args.engines, proxy.engine);
      const network = networkOf(app, args.engines);
      // By `proxies.GROUP`, a proxy tells the group's other proxies from its instances.
      const aliases = [alias ?? group, `proxies.${group}`];
      const previous = containers[containers.length - budgetOf(settings.maxUnavailable)] ?? [];
      const dependsOn = [promised(args.after), checks, previous].flat();
      const container = declareSupportContainer(
        plan,
        id,
        {
          engine,
          role: proxyRole,
          group,
          limits: { memory: 64, cpus: 1 },
          image: image.idOn(engine.name),
          command: ["serve", group, ...(alias === undefined ? [] : [alias])],
          capabilities: { drops: ["ALL"], adds: [proxyCapability] },
          sysctls: { "net.ipv4.ip_forward": "1" },
          // For resetting its connections. By default the provider kills a container.
          destroyGraceSeconds: 10,
          ports: alias === undefined ? app.ports.map(portArgs) : [],
          networkMode: "bridge",
          networksAdvanced: [{ name: network, aliases, ...(ipv4Address && { ipv4Address }) }],
        },
        { parent: this, dependsOn },
      );
      containers.push(container);
      return { container: container.id, engine: storedEngine(engine), alias };
    };
    const groups = Map.groupBy(proxies, ({ group }) => group);
    this.byGroup = new Map([...groups].map(([group, own]) => [group, own.map(declare)]));
    this.registerOutputs();
  }
}

/** The name of the network of an app's instances and proxies. */
export function networkOf(app: App, [{ network }]: StackEngines): pulumi.Input<string> {
  return app.network === undefined
    ? network.networkName
    : pulumi.interpolate`${network.networkName}-${app.network}`;
}
