/** What must happen on an engine between the build or pull of an app's image and the creation of its containers. */
import type { Engine } from "../docker/engine.ts";
import { createVolume } from "../docker/requests.ts";
import type { Labels } from "../naming/labels.ts";
import type { LabelledVolume } from "../naming/volumes.ts";
import type { PreparationRecord } from "../cluster/containers/volumes.ts";
import { prepareVolumeFiles, type VolumeFiles } from "../cluster/files/volumeFiles.ts";

export interface AppPreparationInput extends PreparationRecord {
  /** The image's ID. */
  readonly image: string;
  readonly labels: Labels;
  /** Docker would create these volumes without the labels by which they are found. */
  readonly volumes: readonly LabelledVolume[];
  /** The containers of a job that have volumes. Default: none. */
  readonly jobs?: readonly VolumeFiles[];
  /** Not read: new containers make Pulumi run the preparation again. */
  readonly revisions: readonly string[];
}

export async function prepareApp(engine: Engine, input: AppPreparationInput): Promise<void> {
  const { image, labels, volumes, jobs = [] } = input;
  for (const volume of volumes) await createVolume(engine, volume.name, volume.labels);
  for (const job of jobs) await prepareVolumeFiles(engine, job, { image, labels });
}
