import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { PlannedVolume } from "../../lib/apps/plan/volumes.ts";
import { labelList } from "../../lib/naming/labels.ts";

export interface AppVolume {
  readonly path: string;
  readonly name: pulumi.Output<string>;
  readonly resource: docker.Volume;
}

/** Resource options that retain a volume: only the user may delete an app's data. */
export const retainVolumeOptions = { deleteBeforeReplace: true, retainOnDelete: true };

export function declareAppVolume(
  { resource, name, path, labels, isAdopted, isLost }: PlannedVolume,
  opts: pulumi.CustomResourceOptions,
): AppVolume {
  if (isLost) {
    void pulumi.log.warn(
      `The volume ${name} is gone from the engine, so its app starts with an empty ${path}.`,
    );
  }
  const options = { ...opts, ...retainVolumeOptions, ignoreChanges: isAdopted ? ["labels"] : [] };
  const volume = new docker.Volume(resource, { name, labels: labelList(labels) }, options);
  return { path, name: volume.name, resource: volume };
}
