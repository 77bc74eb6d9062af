import { hashBuild, type ImageSource } from "../docker/images/buildContext.ts";
import { expandHome } from "../host/localFiles.ts";
import { imageName, type Names } from "../naming/names.ts";
import type { FallbackImages } from "../serf/image.ts";

/** A folder may be large, and is read once in each run. */
const hashes = new WeakMap<ImageSource, string>();

/**
 * The name and the arguments of the image that is built for an app. The tag is a hash of the folder: only a change
 * there builds the image again, and a preview shows the new name.
 */
export function builtImage(
  {
    names,
    fallbacks: { runtimeImage },
  }: { readonly names: Names; readonly fallbacks: FallbackImages },
  {
    group,
    buildArgs: explicitArgs,
  }: { readonly group: string; readonly buildArgs?: ImageSource["args"] },
  build: ImageSource,
): { readonly ref: string; readonly buildArgs: ImageSource["args"] } {
  const { context, dockerfile, target, args } = build;
  const fallbackArgs = runtimeImage === undefined ? {} : { RUNTIME_IMAGE: runtimeImage };
  const buildArgs = explicitArgs ?? { ...fallbackArgs, ...args };
  const hash =
    hashes.get(build) ?? hashBuild(expandHome(context), buildArgs, { dockerfile, target });
  hashes.set(build, hash);
  return { ref: imageName(names.prefix, `${group}-${hash}`), buildArgs };
}
