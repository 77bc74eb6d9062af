import * as pulumi from "@pulumi/pulumi";
import type { PlannedBuild } from "../../lib/cluster/builds/builds.ts";
import type { CheckedContainer } from "../../lib/cluster/containers/startCheck.ts";
import type { InstanceData } from "../../lib/cluster/data/dataGuard.ts";
import type { HandlerCheckInput } from "../../lib/cluster/imageChecks/handlerCheck.ts";
import type { PulledBase } from "../../lib/cluster/workloads/image.ts";
import { workloadImageType } from "../../lib/naming/resourceTypes.ts";
import { checkImageFolders } from "../stack/dataChecks.ts";
import { knownValue } from "../stack/outputValues.ts";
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
  /** The data of the group's members, which is checked against the user's image. */
  readonly data: readonly InstanceData[];
}

/** The image of a group with a workload: the user's image, with Serf added. */
export class WorkloadImage extends pulumi.ComponentResource implements BuiltImage {
  readonly ref: string;
  readonly name: pulumi.Output<string>;
  readonly id: pulumi.Output<string>;

  constructor(name: string, args: WorkloadImageArgs, engine: ImageEngine) {
    const { base, baseName, serfImage, build, handlerCheck, container, data } = args;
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
    // No member is replaced before all images are built.
    const checked = knownValue(baseImage.id).then(async (id) => {
      const ref = build.source.workloadImage!;
      if (container !== undefined) await checkStart(engine, { ref, id }, container, build.labels);
      await checkImageFolders(engine, id ?? ref, data);
      return baseImage.resource;
    });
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
    this.registerOutputs();
  }
}
