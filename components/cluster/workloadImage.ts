import * as pulumi from "@pulumi/pulumi";
import type { PlannedBuild } from "../../lib/cluster/builds/builds.ts";
import { recipeOf } from "../../lib/cluster/builds/builtImage.ts";
import type { CheckedContainer } from "../../lib/cluster/containers/startCheck.ts";
import type { InstanceFolders } from "../../lib/cluster/data/imageFolders.ts";
import type { HandlerCheckInput } from "../../lib/cluster/imageChecks/handlerCheck.ts";
import type { PulledBase } from "../../lib/cluster/workloads/image.ts";
import type { Mount } from "../../lib/docker/mounts.ts";
import { orUnknown, type Outputs, workloadImageType } from "../../lib/naming/resourceTypes.ts";
import { checkedMounts, readImageFolders } from "../planning/checks/dataChecks.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { declareImageBuild } from "./imageBuild.ts";
import { type BuiltImage, declareHandlerCheck } from "./memberImage.ts";
import { declarePulledImage, type ImageEngine } from "./pulledImage.ts";
import { checkStart } from "./userContainer.ts";

export interface WorkloadImageArgs {
  /** How the user's image is built or pulled. */
  readonly base: PlannedBuild | PulledBase;
  /** The name of the resource of the user's image. */
  readonly baseName: string;
  /** The image whose Serf and handlers are added. */
  readonly serfImage: pulumi.Resource;
  /** The build that adds them. */
  readonly build: PlannedBuild;
  /** The user's handlers that must be able to run in the image. Default: there are none. */
  readonly handlerCheck?: Omit<HandlerCheckInput, "image"> | undefined;
  /** The container that must be able to start in the user's image. Undefined if the group's members stay as they are. */
  readonly container: CheckedContainer | undefined;
  /** The data of the group's members by their names, which is checked against the user's image. */
  readonly data: ReadonlyMap<string, InstanceFolders>;
  /** This component's outputs in the state. */
  readonly recorded: Outputs | undefined;
}

/** The image of a group with a workload: the user's image, with Serf added. */
export class WorkloadImage extends pulumi.ComponentResource implements BuiltImage {
  readonly ref: string;
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;
  /** The members' volumes for the folders of the user's image; undefined if a preview does not know that image. */
  readonly mounts: Promise<ReadonlyMap<string, readonly Mount[]> | undefined>;

  constructor(name: string, args: WorkloadImageArgs, engine: ImageEngine) {
    const { base, baseName, serfImage, build, handlerCheck, container, data, recorded } = args;
    super(workloadImageType, name, {}, engine.link);

    const declareBase = () => {
      if ("pull" in base) {
        const { resource, id } = declarePulledImage(
          baseName,
          { ...base, tagOn: () => base.tag },
          engine,
          this,
        );
        return { resource, id: base.keptId === undefined ? id : pulumi.output(base.keptId) };
      }
      const resource = declareImageBuild(baseName, base, { parent: this });
      return { resource, id: resource.imageId };
    };
    const baseImage = declareBase();
    const recipe = "pull" in base ? undefined : recipeOf(base.source);
    const ref = build.source.workloadImage!;
    // A preview builds nothing, but after an edit of a file the previous image has the same folders.
    const hasSameRecipe = recipe !== undefined && recipe === recorded?.["recipe"];
    const previous =
      hasSameRecipe && pulumi.runtime.isDryRun() ? String(recorded["built"]) : undefined;
    // No member is replaced before all images are built.
    this.mounts = knownValue(baseImage.id).then(async (id) => {
      if (container !== undefined) await checkStart(engine, { ref, id }, container, build.labels);
      const known = id ?? previous;
      const ofId = known === undefined ? undefined : await readImageFolders(engine, known);
      // The build falls back on the name, too.
      const folders = ofId ?? (await readImageFolders(engine, ref));
      const mounts = new Map(
        [...data].map(([member, own]) => [member, checkedMounts(own, folders)]),
      );
      return ofId === undefined && pulumi.runtime.isDryRun() ? undefined : mounts;
    });
    const checked = this.mounts.then(() => baseImage.resource);
    const image = declareImageBuild(
      name,
      { ...build, workloadImageId: baseImage.id },
      { parent: this },
      [checked, serfImage],
    );
    this.ref = build.source.image;
    this.name = image.name;
    this.id = image.imageId;
    if (handlerCheck !== undefined) declareHandlerCheck(name, image, handlerCheck, this);
    this.registerOutputs(recipe === undefined ? {} : { recipe, built: orUnknown(ref) });
  }
}
