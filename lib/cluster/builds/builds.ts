/** Decides how an image is built, and whether the state already has the image. */
import type { ImageBuild } from "../../docker/images/build.ts";
import type { Labels } from "../../naming/labels.ts";
import type { ImageBuilder } from "../../serf/image.ts";
import { Generations } from "../observe/generations.ts";

export interface BuildSource extends Omit<ImageBuild, "labels"> {
  /** The user's image, to which the build adds Serf. Default: the build is not that of a workload's members. */
  readonly workloadImage?: string | undefined;
  /** Whether the image must be built by the docker client. Default: the stack's builder is used. */
  readonly needsClient?: boolean;
  /**
   * Whether a built image is reused whatever changes beside its tag, such as its folder or a secret. Default: false.
   */
  readonly isCachedByTag?: boolean;
  /** The values of `secrets`, in the same order. Default: none. */
  readonly secretValues?: readonly string[] | undefined;
}

export interface PlannedBuild {
  readonly source: BuildSource;
  /** The stack's labels. */
  readonly labels: Labels;
  /** A new generation triggers a rebuild. */
  readonly generation: string;
  readonly builder: ImageBuilder;
  /** Whether the state already has this generation of the image. */
  readonly isBuilt: boolean;
}

export interface BuildContext {
  readonly labels: Labels;
  readonly generations: Generations;
  /** The default builder of the stack's images. */
  readonly builder: ImageBuilder;
}

export function planBuild(
  { labels, generations, builder }: BuildContext,
  source: BuildSource,
): PlannedBuild {
  const { image, needsClient = false, handlerFolder } = source;
  const generation = generations.ofImage(image);
  return {
    source,
    labels,
    generation,
    // Only the client can add the user's event handlers to the build context.
    builder: needsClient || handlerFolder !== undefined ? "client" : builder,
    isBuilt: generations.recorded.images.get(image) === generation,
  };
}
