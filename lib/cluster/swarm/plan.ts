/** Plans the services of a stack whose members are run by Swarm. */
import type { SwarmNode } from "../../docker/swarm.ts";
import type { AgentRole } from "../../naming/labels.ts";
import { serviceName } from "../../naming/names.ts";
import type { ReloadableConfig } from "../../serf/config.ts";
import { type ImageChoice, imageChoice } from "../../serf/image.ts";
import { memberTags } from "../../serf/tags.ts";
import { agentOptionsOf, handlersOf, type JoinerGroup } from "../../settings/groups.ts";
import { eventHandlers, type Handler } from "../../settings/handlers.ts";
import type { MemberPlanInput } from "../plan/agents.ts";
import type { ServiceExtension } from "../plan/extension.ts";
import { declaredEventsOf } from "../plan/events.ts";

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
  // Existing states record this key among the inputs of `AgentService`.
  readonly conduct: ReloadableConfig;
  /** The labels that a node must have to run its tasks. */
  readonly on: JoinerGroup["on"];
  /** Default: its tasks run only the agent. */
  readonly extension?: ServiceExtension;
}

/** The handler with which the host agents remove members whose slot another task has taken. */
const pruneHandler: Handler = {
  name: "prune",
  timeout: 60,
  events: ["member-join", "member-failed", "member-leave"],
};

/**
 * All agents join the tasks of both the seed service and the host service. Otherwise a seed that Swarm reschedules
 * after losing its node would have no member to join, and the members that start with it would form a second cluster.
 */
export function planServices({
  settings,
  names: { prefix },
  fallbacks,
  extension,
}: Omit<MemberPlanInput, "nameOf" | "workloadImages">): PlannedService[] {
  const { tags } = settings;
  const join = ["seed", "host"].map((group) => `tasks.${serviceName(prefix, group)}`);
  const reloadableConfig = (
    group: string,
    groupTags: ReloadableConfig["tags"] = {},
  ): ReloadableConfig => {
    const handlers = [...handlersOf(settings, group), ...(group === "host" ? [pruneHandler] : [])];
    const agent = agentOptionsOf(settings, group);
    const events = declaredEventsOf({ settings, names: { prefix } }, group);
    return {
      tags: memberTags(group, tags, groupTags),
      eventHandlers: eventHandlers(handlers),
      join,
      ...(agent && { agent }),
      ...(events.length > 0 && { events }),
    };
  };
  const builtInService = (role: "seed" | "host", replicas?: number): PlannedService => ({
    name: serviceName(prefix, role),
    group: role,
    role,
    image: imageChoice(settings, fallbacks),
    on: {},
    replicas,
    conduct: reloadableConfig(role),
  });
  return [
    builtInService("seed", 1),
    builtInService("host"),
    ...settings.groups
      .filter(({ count }) => count > 0)
      .map((group): PlannedService => {
        const { tags: moreTags, service } = extension.groups.get(group.name) ?? {};
        return {
          name: serviceName(prefix, group.name),
          group: group.name,
          role: "joiner",
          replicas: service === undefined ? group.count : undefined,
          image: imageChoice({ ...settings, ...group.image }, fallbacks),
          conduct: reloadableConfig(group.name, { ...group.tags, ...moreTags }),
          on: group.on,
          ...(service && { extension: service }),
        };
      }),
  ];
}

/** The constraints in Swarm's form. */
export function constraintsOf({ on }: Pick<PlannedService, "on">): string[] {
  return Object.entries(on).map(([label, value]) => `node.labels.${label}==${value}`);
}

/** Reports the services that no node may run; Swarm itself would silently wait for a matching node. */
export function placementErrors(
  services: readonly Pick<PlannedService, "group" | "on">[],
  nodes: readonly Pick<SwarmNode, "name" | "labels">[],
): string[] {
  // Swarm ignores the case of values.
  const hasLabels = (on: PlannedService["on"], labels: SwarmNode["labels"]) =>
    Object.entries(on).every(([key, value]) => labels[key]?.toLowerCase() === value.toLowerCase());
  return services
    .filter(({ on }) => !nodes.some(({ labels }) => hasLabels(on, labels)))
    .map(({ group, on }) => {
      const options = Object.entries(on).map(([label, value]) => `--label-add ${label}=${value}`);
      return (
        `groups.${group}.on is ${JSON.stringify(on)}, but no node of the Swarm has these labels; run ` +
        `\`docker node update ${options.join(" ")} NODE\` for the nodes that are meant, of ` +
        nodes.map(({ name }) => name).join(", ")
      );
    });
}
