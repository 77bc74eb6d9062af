/** The containers that give each group a stable address; decision 16 in docs/decisions.md says why. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { proxyRole } from "../../lib/naming/labels.ts";
import { nameOn, proxyId, proxyImage } from "../../lib/naming/names.ts";
import { ownPath } from "../../lib/host/packageFolder.ts";
import type { NamedEngine } from "../../lib/docker/scope.ts";
import { addressesFromTop, type GroupApp } from "../../lib/cluster/plan/members.ts";
import type { StackEngines } from "../cluster/engines.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { declareOwnImage, ownArgs } from "./ownContainers.ts";

interface GroupProxy {
  /** Its ID on the engine. */
  readonly container: pulumi.Output<string>;
  readonly engine: NamedEngine | undefined;
}

export interface GroupProxiesArgs {
  readonly plan: StackPlan;
  /** The apps that get a proxy. */
  readonly apps: readonly GroupApp[];
  readonly engines: StackEngines;
  /** The name of an app's network. */
  readonly networkOf: (app: GroupApp) => pulumi.Input<string>;
}

/** A proxy for each group on each engine that has instances of it. The release starts it, and tells it the instances. */
export class GroupProxies extends pulumi.ComponentResource {
  readonly byGroup: ReadonlyMap<string, readonly GroupProxy[]>;

  constructor(name: string, { plan, apps, engines, networkOf }: GroupProxiesArgs) {
    super("serf:cluster:GroupProxies", name, {}, after(plan));
    const { agents, generations, names, nameOf, settings } = plan;
    const wanted = apps.flatMap((app) =>
      engines
        .filter(({ named }) => app.instances.some(({ engine }) => engine === named?.name))
        .map((engine) => {
          const id = nameOn(engine.named, proxyId(app.group, app.app.network));
          return { app, engine, id, name: `${names.prefix}-${id}` };
        }),
    );
    const used = engines.filter((engine) => wanted.some((proxy) => proxy.engine === engine));
    const imageOn = declareOwnImage(plan, proxyImage, ownPath("components/apps/images/proxy"), used, this);
    const members = [...agents.joiners, ...agents.hosts];
    // Docker allows no fixed addresses on the networks of apps, whose subnets it has chosen itself.
    const addresses = addressesFromTop(
      wanted.filter(({ app }) => app.app.network === undefined).map(({ name }) => name),
      settings.subnet,
      new Map([
        ...members.map(({ name, address }) => [name, address] as const),
        ...generations.recorded.addresses,
      ]),
    );
    const proxies = wanted.map(({ app, engine: { named, link }, id, name }) => {
      const { group } = app;
      const ipv4Address = addresses.get(name);
      const { id: container } = new docker.Container(
        nameOf(id),
        {
          ...ownArgs(plan, name, proxyRole, group, { memory: 64, cpus: 1 }),
          image: imageOn(named?.name),
          command: ["serve", group],
          // For the NAT rules of its own network namespace.
          capabilities: { drops: ["ALL"], adds: ["CAP_NET_ADMIN"] },
          sysctls: { "net.ipv4.ip_forward": "1" },
          start: false,
          mustRun: false,
          networkMode: "bridge",
          networksAdvanced: [
            { name: networkOf(app), aliases: [group], ...(ipv4Address && { ipv4Address }) },
          ],
        },
        {
          parent: this,
          provider: link.providers.docker,
          deleteBeforeReplace: true,
          // A newer image is no reason to cut its connections.
          ignoreChanges: generations.runs(name) ? ["image"] : [],
        },
      );
      return { group, container, engine: named };
    });
    const ofGroup = ({ group }: GroupApp) =>
      proxies
        .filter((proxy) => proxy.group === group)
        .map(({ container, engine }) => ({ container, engine }));
    this.byGroup = new Map(apps.map((app) => [app.group, ofGroup(app)]));
    this.registerOutputs();
  }
}
