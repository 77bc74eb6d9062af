/** Plans the services of a stack whose members are run by Swarm. */
import { type ReloadableConfig, memberTags } from "../../serf/config.ts";
import { balancerConfig } from "../../apps/balancer/config.ts";
import { balancerPorts } from "../../apps/balancer/ports.ts";
import { balancerLimits } from "../../settings/apps/balancer.ts";
import { type ImageChoice, imageChoice, type FallbackImages } from "../../serf/image.ts";
import type { AgentRole } from "../../naming/labels.ts";
import { serviceName } from "../../naming/names.ts";
import { type App, hasInstances } from "../../settings/apps/app.ts";
import {
  appTag,
  balancedApps,
  balancerGroup,
  groupTags,
  type JoinerGroup,
} from "../../settings/groups.ts";
import { eventHandlers, type Handler } from "../../settings/handlers.ts";
import type { Settings } from "../../settings/types.ts";
import type { SwarmNode } from "../../docker/swarm.ts";

/** A service, whose tasks are members of the cluster. */
export interface PlannedService {
  /** Its name on the engine, and the first part of its members' names. */
  readonly name: string;
  /** The group whose configuration its agents read: a group of joiners, `seed` or `host`. */
  readonly group: string;
  readonly role: AgentRole;
  /** How many tasks it has; undefined for one on each node. */
  readonly replicas: number | undefined;
  readonly image: ImageChoice;
  readonly conduct: ReloadableConfig;
  /** The labels that a node must have to run its tasks. */
  readonly on: JoinerGroup["on"];
  /** What its tasks have as balancers. Default: they are none. */
  readonly balancing?: ReturnType<typeof balancingOf>;
}

/** The handler by which the hosts' agents remove members whose place another task has taken. */
const pruning: Handler = {
  name: "prune",
  timeout: 60,
  events: ["member-join", "member-failed", "member-leave"],
};

/**
 * All join the tasks of two services. With the seed's alone, a seed that Swarm starts on another node, because its own
 * is lost, would find nobody to join, and the members that are started with it would form a second cluster.
 */
export function planServices(
  settings: Settings,
  prefix: string,
  fallbacks: FallbackImages,
): PlannedService[] {
  const { tags, handlers } = settings;
  const join = ["seed", "host"].map((group) => `tasks.${serviceName(prefix, group)}`);
  const conduct = (tags: ReloadableConfig["tags"], more: readonly Handler[] = []): ReloadableConfig => ({
    tags,
    eventHandlers: eventHandlers([...handlers, ...more]),
    join,
  });
  const own = (role: "seed" | "host") => ({
    name: serviceName(prefix, role),
    group: role,
    role,
    image: imageChoice(settings, fallbacks),
    on: {},
  });
  return [
    { ...own("seed"), replicas: 1, conduct: conduct(memberTags("seed", tags)) },
    { ...own("host"), replicas: undefined, conduct: conduct(memberTags("host", tags), [pruning]) },
    ...settings.groups
      .filter(({ count }) => count > 0)
      .map((group): PlannedService => ({
        name: serviceName(prefix, group.name),
        group: group.name,
        role: "joiner",
        replicas: group.count,
        image: imageChoice({ ...settings, ...group.image }, fallbacks),
        conduct: conduct(tagsOfTasks(tags, group)),
        on: group.on,
        ...(group.name === balancerGroup && {
          // Its ports are those of the nodes, so that each of them can be asked.
          replicas: undefined,
          balancing: balancingOf(settings),
        }),
      })),
  ];
}

/**
 * The name on the cluster's network of all instances of a group's app together, which no domain of the internet has; beside it,
 * they are found by the group's.
 */
export function sharedHost(group: string): string {
  return `${group}.internal`;
}

/** Nothing ties a member to one of the instances, so its tag names them all. */
function tagsOfTasks(common: ReloadableConfig["tags"], group: JoinerGroup): ReloadableConfig["tags"] {
  const { port, container } = group.app ?? {};
  return {
    ...groupTags(common, group),
    ...(port !== undefined &&
      container === undefined && { [appTag]: `${sharedHost(group.name)}:${port}` }),
  };
}

function balancingOf({ balancer, groups, guests, subnet }: Settings) {
  const apps = balancedApps(groups).map((app) => {
    const { group, port, hosts = [] } = app;
    return { ...app, hosts: hosts.length > 0 ? hosts : [`${sharedHost(group)}:${port!}`], guests };
  });
  return {
    config: balancerConfig(balancer!, apps, subnet),
    // A node that has fewer processors than a task may use refuses the task.
    limits: { ...balancerLimits(balancer!), cpus: 1 },
    ports: balancerPorts(balancer!, apps),
  };
}

/** The service whose tasks are the instances of a group's app. */
export interface PlannedApp extends Pick<JoinerGroup, "on"> {
  readonly group: string;
  readonly app: App;
  readonly replicas: number;
}

/** Plans the services of apps, each behind those after which it starts. */
export function planAppServices(groups: readonly JoinerGroup[]): readonly PlannedApp[] {
  const apps = groups.flatMap(({ name: group, app, count: replicas, on }) =>
    app && hasInstances(app) && replicas > 0 ? [{ group, app, replicas, on }] : [],
  );
  const behind = (one: PlannedApp): PlannedApp[] => [
    ...apps.filter(({ group }) => one.app.after.includes(group)).flatMap(behind),
    one,
  ];
  return [...new Set(apps.flatMap(behind))];
}

/** The constraints in Swarm's form. */
export function constraintsOf({ on }: Pick<PlannedService, "on">): string[] {
  return Object.entries(on).map(([label, value]) => `node.labels.${label}==${value}`);
}

/** The services that no node may run, as sentences; Swarm itself would wait for such a node without a word. */
export function placementErrors(
  services: readonly Pick<PlannedService, "group" | "on">[],
  nodes: readonly Pick<SwarmNode, "name" | "labels">[],
): string[] {
  // Swarm ignores the case of values.
  const isOn = (on: PlannedService["on"], labels: SwarmNode["labels"]) =>
    Object.entries(on).every(([key, value]) => labels[key]?.toLowerCase() === value.toLowerCase());
  return services
    .filter(({ on }) => !nodes.some(({ labels }) => isOn(on, labels)))
    .map(({ group, on }) => {
      const options = Object.entries(on).map(([label, value]) => `--label-add ${label}=${value}`);
      return (
        `groups.${group}.on is ${JSON.stringify(on)}, but no node of the Swarm has these labels; run ` +
        `\`docker node update ${options.join(" ")} NODE\` for the nodes that are meant, of ` +
        nodes.map(({ name }) => name).join(", ")
      );
    });
}
