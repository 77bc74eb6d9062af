import { resolve } from "node:path";
import { hashBuild, type ImageSource } from "../../docker/images/buildContext.ts";
import { dockerfileOf } from "../../docker/images/builder.ts";
import { expandHome, readText } from "../../system/localFiles.ts";
import { pluginPath } from "../../pulumi/packageFolder.ts";
import { imageName, type Names } from "../../naming/names.ts";
import type { FallbackImages } from "../../serf/image.ts";
import { hashOf } from "../containers/description.ts";
import type { BuildSource } from "./builds.ts";

export interface ImageNaming {
  readonly names: Names;
  readonly fallbacks: FallbackImages;
}

/** A folder may be large, and is read once in each run. */
const hashes = new WeakMap<ImageSource, string>();

/**
 * The name and the arguments of the image that is built for an app or a workload. The tag is a hash of the folder: only a change
 * there builds the image again, and a preview shows the new name.
 */
export function builtImage(
  { names, fallbacks: { runtimeImage } }: ImageNaming,
  group: string,
  build: ImageSource,
): { readonly ref: string; readonly buildArgs: ImageSource["args"] } {
  const { context, args, pull } = build;
  // No registry has the fallback image, or else a stranger has published it.
  const fallbackArgs =
    runtimeImage === undefined || pull || hasOwnRuntimeImage(build)
      ? {}
      : { RUNTIME_IMAGE: runtimeImage };
  const buildArgs = { ...fallbackArgs, ...args };
  const hash = hashes.get(build) ?? hashBuild(expandHome(context), buildArgs, build);
  hashes.set(build, hash);
  return { ref: imageName(names.prefix, `${group}-${hash}`), buildArgs };
}

/** The fallback image only replaces BusyBox, as in `examples/web`. Other Dockerfiles use the same name for any base image. */
function hasOwnRuntimeImage({ context, dockerfile = "Dockerfile" }: ImageSource): boolean {
  const text = readText(resolve(expandHome(context), dockerfile)) ?? "";
  const [, image] = /^\s*ARG\s(?:.*\s)?RUNTIME_IMAGE=["']?([^\s"']+)/im.exec(text) ?? [];
  return image !== undefined && !/^busybox($|[:@])/.test(image);
}

/** How the image of {@link builtImage} is built. */
export function userBuild(
  { context, dockerfile, target, secrets, ssh, pull, bases }: ImageSource,
  { ref, ...image }: Pick<BuildSource, "buildArgs" | "setting"> & { readonly ref: string },
  secretValues: Readonly<Record<string, string>>,
): BuildSource {
  return {
    ...image,
    image: ref,
    context: pluginPath(context),
    dockerfile,
    target,
    secrets,
    secretValues: secrets?.map((name) => secretValues[name]!),
    ssh,
    pull,
    bases,
    // The provider would not say why a build fails.
    needsClient: true,
    isCachedByTag: true,
  };
}

/** Two builds with the same recipe differ only in their files, so their images keep data in the same folders. */
export function recipeOf(build: BuildSource): string {
  const { buildArgs, target, bases } = build;
  return hashOf([readText(dockerfileOf(build)), buildArgs, target, bases]);
}
