/** Collects what the state and the engines say of an instance's data; `lib/apps/dataGuard.ts` judges it. */
import * as pulumi from "@pulumi/pulumi";
import {
  dataLosses,
  type InstanceData,
  type Mount,
  type PreviousMount,
} from "../../lib/apps/dataGuard.ts";
import { groupLabel, pathLabel } from "../../lib/naming/labels.ts";
import { joinerId } from "../../lib/naming/names.ts";
import type { PlacedMember, GroupApp } from "../../lib/cluster/plan/members.ts";
import type { StackPlan } from "../stack/plan.ts";
import { isRefreshOrDestroy } from "../stack/runMode.ts";
import { withSameSettings } from "./instanceSpec.ts";

/** A volume that the settings of an instance name. */
export interface DeclaredMount extends Mount {
  /** The name of its resource. */
  readonly resource: string;
}

/** The volumes that all instances of a group share. One that the first instance had for itself keeps its name, and so its data. */
export function sharedMounts(
  plan: StackPlan,
  { group, app, instances }: GroupApp,
): DeclaredMount[] {
  const { names, nameOf, generations } = plan;
  return Object.entries(app.sharedVolumes).map(([key, path]) => {
    const [all, first] = [`${joinerId(group, 0)}-${key}`, `${instances[0]!.id}-${key}`];
    const exists = (volume: string) => generations.appVolumes.exists(`${names.prefix}-${volume}`);
    return !exists(all) && exists(first) && !Object.hasOwn(app.volumes, key)
      ? { path, name: `${names.prefix}-${first}`, resource: first }
      : { path, name: `${names.prefix}-${all}`, resource: nameOf(all) };
  });
}

/** The volumes that the containers of one instance use one after the other. */
export function ownMounts(
  { names }: StackPlan,
  { app }: GroupApp,
  { id }: PlacedMember,
): DeclaredMount[] {
  return Object.entries(app.volumes).map(([key, path]) => {
    return { path, name: `${names.prefix}-${id}-${key}`, resource: `${id}-${key}` };
  });
}

export function instanceData(
  plan: StackPlan,
  groupApp: GroupApp,
  instance: PlacedMember,
): InstanceData {
  const { names, generations } = plan;
  const { group, app } = groupApp;
  const declared = [...sharedMounts(plan, groupApp), ...ownMounts(plan, groupApp, instance)];
  const owners = [instance.id, joinerId(group, 0)].map((id) => `${names.prefix}-${id}-`);
  const stored = generations.appVolumes.stored
    .filter(({ name }) => owners.some((owner) => name.startsWith(owner)))
    .map(({ name, labels }) => ({ name, path: labels[pathLabel] }));
  const released = generations.releasedContainer(instance.name);
  const withOrigin = (mount: Mount) => ({
    ...mount,
    isDeclared: generations.appVolumes.recorded(mount.name) !== undefined,
  });
  const isNew = (mount: Mount) => !generations.appVolumes.exists(mount.name);
  const inherited = mountsOfRemovedGroups(plan, declared.filter(isNew));
  const hasMoved =
    released?.engine !== undefined &&
    instance.engine !== undefined &&
    released.engine !== instance.engine;
  return {
    group,
    detached: app.detachedVolumes,
    declared,
    previous: released?.mounts.map(withOrigin) ?? (inherited.length > 0 ? inherited : undefined),
    stored,
    leftEngine: hasMoved ? released.engine : undefined,
  };
}

/** A group that is taken out while a new one gets an empty volume at the same path has probably been renamed. */
function mountsOfRemovedGroups(
  { generations, agents }: StackPlan,
  empty: readonly Mount[],
): PreviousMount[] {
  const removed = [...generations.recorded.apps.values()].filter(
    ({ labels }) => !agents.apps.some(({ group }) => group === labels.get(groupLabel)),
  );
  return empty.flatMap(({ path }) => {
    const name = removed.map(({ volumes }) => volumes.get(path)).find(Boolean);
    return name === undefined ? [] : [{ path, name, isDeclared: true }];
  });
}

/** @throws pulumi.RunError if the settings would let an app start without its data. */
export function refuseDataLoss(plan: StackPlan): void {
  if (isRefreshOrDestroy()) return;
  const losses = plan.agents.apps.flatMap((app) =>
    app.instances
      .filter((instance) => withSameSettings(plan, app, instance) === undefined)
      .flatMap((instance) => dataLosses(instanceData(plan, app, instance))),
  );
  if (losses.length > 0) throw new pulumi.RunError([...new Set(losses)].join("\n"));
}
