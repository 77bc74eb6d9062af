/** What `Seed` and `Joiners` are built on, and how they turn their arguments into members. */
import * as pulumi from "@pulumi/pulumi";
import type { PlannedMember, SizedGroup } from "../../lib/cluster/plan/agents.ts";
import type { PlacedMember } from "../../lib/cluster/plan/members.ts";
import { type ContainerDefaults, plainContainer } from "../../lib/cluster/plan/plainContainer.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import type { SubnetPlan } from "../../lib/docker/subnet.ts";
import type { Labels } from "../../lib/naming/labels.ts";
import type { Names } from "../../lib/naming/names.ts";
import type { GroupSettings } from "../../lib/serf/config.ts";
import { memberTags } from "../../lib/serf/tags.ts";
import type { StackEngines } from "./engines.ts";
import type { MemberArgs, MemberLifecycle } from "./member.ts";

export interface MemberBase extends ContainerDefaults {
  /** The names of the cluster's Docker objects. */
  readonly names: Names;
  /** The address plan of the cluster's network. */
  readonly subnet: SubnetPlan;
  /** The stack's labels. */
  readonly labels: Labels;
  /** The Docker engines, with the network and the volumes. */
  readonly engines: StackEngines;
  /** Returns the name of a member's resource, for example of `joiner-2`. Default: that name. */
  readonly nameOf?: (resource: string) => string;
  /** The options of `Seed`, to which its own are added. Default: none. */
  readonly seedOptions?: pulumi.ComponentResourceOptions;
  /** The options of `Joiners`, to which its own are added. Default: none. */
  readonly joinersOptions?: pulumi.ComponentResourceOptions;
  /** The groups in the setting `groups`. Default: none. */
  readonly groups?: readonly SizedGroup[];
  /** Returns the address that the setting `join` chooses in place of the given one. Default: the given one. */
  readonly joinAddressOf?: (given: pulumi.Input<string>) => pulumi.Input<string>;
  /** Returns the tags and event handlers of a group. Default: a group has only the tag `role`. */
  readonly groupSettings?: (group: string) => GroupSettings;
  /** Throws if a group cannot have that many members. Default: it can have any number. */
  readonly checkCount?: (group: SizedGroup) => void;
  /**
   * The members that have a place already, or more than an agent, by name. Default: a member gets the lowest free
   * address on the first engine, and a plain container.
   */
  readonly planned?: ReadonlyMap<string, PlannedMember>;
  /** Returns how a member is created, replaced and removed. Default: at once. */
  readonly lifecycleOf?: (member: PlannedMember) => MemberLifecycle;
  /** Returns the queue in which a joiner waits to be removed. Default: it does not wait. */
  readonly leaveQueueOf?: (joiner: PlannedMember, index: number) => number | undefined;
}

/** Adds the prefix of a `SerfCluster`, unless the caller has. */
export function componentName({ nameOf }: MemberBase, name: string): string {
  return nameOf === undefined || name.startsWith(nameOf("")) ? name : nameOf(name);
}

/** Adds a caller's options to the base's. A caller may pass the base's again, whose transforms must not run twice. */
export function componentOptions(
  defaults: pulumi.ComponentResourceOptions = {},
  given: pulumi.ComponentResourceOptions = {},
): pulumi.ComponentResourceOptions {
  const merged = pulumi.mergeOptions(defaults, given);
  return {
    ...merged,
    transforms: [...new Set(merged.transforms)],
    transformations: [...new Set(merged.transformations)],
  };
}

/** @param place where the member runs unless it is planned. */
export function describeMember(
  base: MemberBase,
  place: Omit<PlacedMember, "engine">,
  image: string,
): PlannedMember {
  const planned = base.planned?.get(place.name);
  if (planned !== undefined) return { ...planned, container: { ...planned.container, image } };
  const member = {
    ...place,
    id: base.nameOf?.(place.id) ?? place.id,
    engine: base.engines[0].name,
  };
  const { tags } = settingsOfGroup(base, place.group);
  return { ...member, tags, container: plainContainer(base, member, image) };
}

export function settingsOfGroup({ groupSettings }: MemberBase, group: string): GroupSettings {
  return groupSettings?.(group) ?? { group, tags: memberTags(group, {}), eventHandlers: [] };
}

export function memberArgs(base: MemberBase, member: PlannedMember): MemberArgs {
  const { id, container } = member;
  const engine = engineNamed(base.engines, member.engine);
  return { id, container, engine, labels: base.labels, ...base.lifecycleOf?.(member) };
}
