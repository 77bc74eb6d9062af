import * as pulumi from "@pulumi/pulumi";
import { readUploads } from "../../lib/cluster/files/uploads.ts";
import type { AppPlan } from "../../lib/apps/plan/app.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { hostFoldersOf } from "../../lib/settings/apps/mounts.ts";
import { checkStart } from "../cluster/userContainer.ts";
import { knownValue } from "../stack/outputValues.ts";

/** The ID of an app's image on an engine, once the app's new containers are known to be able to start in it. */
export function checkedImage(
  { group, app, image, instances, labels, sharedVolumes, borrowedVolumes }: AppPlan,
  engine: Engine,
  imageId: pulumi.Output<string>,
): pulumi.Output<string> {
  const check = async (id: string | undefined) => {
    const isChanged = instances.some(
      ({ engine: name, hasSameSettings, recorded }) =>
        name === engine.name && !(hasSameSettings && recorded!.image === id),
    );
    if (!isChanged) return;
    const mounts = [
      ...instances[0]!.volumes,
      ...sharedVolumes,
      ...borrowedVolumes,
      ...hostFoldersOf(app),
    ];
    const container = {
      ...app,
      setting: `groups.${group}.app`,
      workingDir: app.containerOptions.workingDir as string | undefined,
      uploads: readUploads(app),
      added: [],
      mounts: mounts.map(({ path }) => path),
    };
    await checkStart(engine, { ref: image.ref, id }, container, labels);
  };
  return pulumi.all([imageId, knownValue(imageId).then(check)]).apply(([id]) => id);
}
