import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { createVolumes } from "../../lib/apps/dataFolders.ts";
import { type NamedEngine, onEngine } from "../../lib/docker/scope.ts";
import {
  backendLabel,
  creatorLabel,
  generationLabel,
  labelList,
  originLabels,
  pathLabel,
} from "../../lib/naming/labels.ts";
import { appType } from "../../lib/naming/resourceTypes.ts";
import type { StackEngines } from "../cluster/engines.ts";
import { after, type StackPlan } from "../stack/plan.ts";
import { isReadOnlyRun } from "../stack/runMode.ts";
import { type DeclaredMount, ownMounts, sharedMounts } from "./instanceData.ts";

export interface AppVolume {
  readonly path: string;
  readonly name: pulumi.Output<string>;
}

/** They describe the moment at which a volume was created. */
const fixedLabels: readonly string[] = [backendLabel, creatorLabel, pathLabel];

/** @param named the engine of the instance, if there are several. */
export function declareAppVolumes(
  { labels, lease, generations }: StackPlan,
  mounts: readonly DeclaredMount[],
  named: NamedEngine | undefined,
  opts: pulumi.CustomResourceOptions,
): AppVolume[] {
  return mounts.map(({ path, name, resource }) => {
    if (generations.appVolumes.isLost(name)) {
      void pulumi.log.warn(
        `The volume ${name} is gone from the engine, so its app starts with an empty ${path}.`,
      );
    }
    const generation = generations.ofVolume(name);
    const recorded = generations.appVolumes.recorded(name);
    // The engine never changes the labels of an existing volume.
    const origin = recorded
      ? Object.fromEntries([...recorded.labels].filter(([label]) => fixedLabels.includes(label)))
      : { ...originLabels(lease), [pathLabel]: path };
    const all = {
      ...labels,
      ...(generation !== undefined && { [generationLabel]: generation }),
      ...origin,
    };
    const { name: created } = new docker.Volume(
      resource,
      { name, labels: labelList(all) },
      { ...opts, ...keepsData, ignoreChanges: generation === undefined ? ["labels"] : [] },
    );
    // To Pulumi the volume of an instance that has moved to another engine is the same, so it makes none there. The engine itself
    // would make one without the labels by which it is found.
    const make = async () => {
      await onEngine(named, () => createVolumes([{ path, name }], all));
      return name;
    };
    return { path, name: named && !isReadOnlyRun() ? created.apply(make) : created };
  });
}

/** Only its user removes what an app has stored. */
const keepsData = { deleteBeforeReplace: true, retainOnDelete: true };

/** Volumes of instances that have been taken out stay declared: an instance that comes back gets them again. */
export function declareKeptVolumes(plan: StackPlan, engines: StackEngines): void {
  const { agents, generations, nameOf } = plan;
  const wanted = agents.apps.flatMap((app) => [
    ...sharedMounts(plan, app),
    ...app.instances.flatMap((instance) => ownMounts(plan, app, instance)),
  ]);
  const kept = generations.keptVolumes(new Set(wanted.map(({ name }) => name)));
  // A component without children would be a change of each stack that has none.
  if (kept.length === 0) return;
  // The type of an app is part of the URN of its volumes.
  const parent = new pulumi.ComponentResource(appType, nameOf("kept-volumes"), {}, after(plan));
  for (const [resource, { name, labels, engine }] of kept) {
    const { link } = engines.find(({ named }) => named?.name === engine) ?? engines[0];
    const args = { name, labels: labelList(Object.fromEntries(labels)) };
    const options = { parent, provider: link.providers.docker, ...keepsData };
    new docker.Volume(nameOf(resource), args, options);
  }
}
