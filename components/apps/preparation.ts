import * as pulumi from "@pulumi/pulumi";
import { readUploads } from "../../lib/cluster/files/uploads.ts";
import { digestsOf, type VolumeFiles } from "../../lib/cluster/files/volumeFiles.ts";
import type { AppPlan, PlannedInstance } from "../../lib/apps/plan/app.ts";
import type { AppPreparationInput } from "../../lib/apps/preparation.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { perEngineName, preparationName } from "../../lib/naming/names.ts";
import { runScript } from "../runtime/runScript.ts";
import { imageVolume } from "../../lib/naming/volumes.ts";
import type { AppVolume, MountedVolume } from "./appVolumes.ts";
import type { ContainerContext, ImageFacts } from "./instanceArgs.ts";

export interface PreparedInstance {
  readonly instance: PlannedInstance;
  readonly facts: ImageFacts;
  readonly volumes: readonly (AppVolume | MountedVolume)[];
}

/**
 * Declares the command that prepares an app's new containers on one engine. It starts no process if there is nothing to
 * do.
 *
 * @returns what the containers depend on; nothing if the stack has no such command yet.
 */
export function declarePreparation(
  name: string,
  { plan, image, engine }: ContainerContext,
  instances: readonly PreparedInstance[],
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const mode = plan.preparationOn(engine.name);
  if (mode === "omit") return [];
  const { app, labels, volumeLabels } = plan;
  // When an instance moves to another engine, Pulumi considers its volume unchanged and does not create it there.
  const declared =
    engine.name === undefined ? [] : instances.flatMap(({ instance }) => instance.volumes);
  const folders = pulumi.all(instances.map(({ facts }) => facts.folders));
  const jobs = app.schedule === undefined ? [] : jobFilesOf(plan, instances);
  const input = pulumi
    .all([image, folders, jobs])
    .apply(([image, folders, jobs]): AppPreparationInput => ({
      image,
      labels,
      volumes: [
        ...declared.map(({ name, labels }) => ({ name, labels })),
        ...folders.flat().map((mount) => imageVolume(mount, volumeLabels)),
      ],
      ...(jobs.length > 0 && { jobs }),
      revisions: instances.map(({ instance }) => `${instance.spec}.${instance.generation}`),
    }));
  const create = input.apply(({ volumes, jobs }) =>
    jobs || volumes.length > 0 ? "appPreparation" : undefined,
  );
  const volumes = instances
    .flatMap(({ volumes }) => volumes)
    .flatMap((volume) => ("resource" in volume ? volume.resource : []));
  const command = runScript(
    preparationName(perEngineName(engine, name)),
    { create, input, environment: storedVariables(engine) },
    { parent, dependsOn: volumes, ignoreChanges: mode === "keep" ? ["create", "stdin"] : [] },
  );
  return [command];
}

function jobFilesOf(
  { group, app }: AppPlan,
  instances: readonly PreparedInstance[],
): pulumi.Output<VolumeFiles[]> {
  const digests = digestsOf(readUploads(app));
  const jobs = instances.map(({ volumes, facts }) =>
    pulumi
      .all([pulumi.output(volumes.map(({ path, name }) => ({ path, name }))), facts.folders])
      .apply((mounts): VolumeFiles[] => {
        const named = mounts.flat().map(({ path, name }) => [path, name] as const);
        return named.length === 0 ? [] : [{ group, digests, volumes: Object.fromEntries(named) }];
      }),
  );
  return pulumi.all(jobs).apply((all) => all.flat());
}
