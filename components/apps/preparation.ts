import * as pulumi from "@pulumi/pulumi";
import { preparationRecord } from "../../lib/cluster/data/usedVolumes.ts";
import { readUploads } from "../../lib/cluster/files/uploads.ts";
import { digestsOf, type VolumeFiles } from "../../lib/cluster/files/volumeFiles.ts";
import type { AppPreparationInput } from "../../lib/apps/preparation.ts";
import type { Mount } from "../../lib/docker/mounts.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { perEngineName, preparationName } from "../../lib/naming/names.ts";
import { runScript } from "../runtime/runScript.ts";
import { imageVolume } from "../../lib/naming/volumes.ts";
import type { ContainerContext } from "./containerContext.ts";
import type { PreparedInstance } from "./instanceArgs.ts";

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
  const { group, app, labels, volumeLabels } = plan;
  // When an instance moves to another engine, Pulumi considers its volume unchanged and does not create it there.
  const declared =
    engine.name === undefined ? [] : instances.flatMap(({ instance }) => instance.volumes);
  const folders = pulumi.all(instances.map(({ folders }) => folders));
  // A job has one instance.
  const jobMounts = app.schedule === undefined ? [] : instances[0]!.mounts;
  const jobFiles = (mounts: readonly Mount[]): VolumeFiles => ({
    group,
    digests: digestsOf(readUploads(app)),
    volumes: Object.fromEntries(mounts.map(({ path, name }) => [path, name])),
  });
  const prefixes = instances.map(({ instance }) => instance.data.prefix);
  const input = pulumi
    .all([image, folders, jobMounts])
    .apply(([image, folders, jobMounts]): AppPreparationInput => ({
      image,
      labels,
      volumes: [
        ...declared.map(({ name, labels }) => ({ name, labels })),
        ...folders.flat().map((mount) => imageVolume(mount, volumeLabels)),
      ],
      ...(jobMounts.length > 0 && { jobs: [jobFiles(jobMounts)] }),
      ...preparationRecord(engine.name, prefixes, app.detachedVolumes),
      revisions: instances.map(({ instance }) => `${instance.spec}.${instance.generation}`),
    }));
  const create = input.apply(({ volumes, jobs }) =>
    jobs || volumes.length > 0 ? "appPreparation" : undefined,
  );
  const volumes = instances
    .flatMap(({ volumes }) => volumes)
    .flatMap(({ resource }) => resource ?? []);
  const command = runScript(
    preparationName(perEngineName(engine, name)),
    {
      identity: { role: "preparation", engine: engine.name },
      create,
      input,
      environment: storedVariables(engine),
    },
    { parent, dependsOn: volumes, ignoreChanges: mode === "keep" ? ["create", "stdin"] : [] },
  );
  return [command];
}
