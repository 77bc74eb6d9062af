import type { Engine } from "../engine.ts";
import type { EngineImage } from "./pull.ts";

/**
 * The base images that setup builds on a machine that reaches no image registry. Raise the number in a tag when
 * `cli/setup/tools/debianImages.ts` changes the image's content.
 */
export const fallbackImages = {
  builderImage: "serf-base/builder:1",
  runtimeImage: "serf-base/runtime:1",
  haproxyImage: "serf-base/haproxy:1",
} as const;

/** All names of the engine's images, with tags and with digests. */
export async function imageNames(engine: Engine): Promise<string[]> {
  const request = { method: "GET", path: "/images/json", timeout: 6000 } as const;
  const images = (await engine.client.request(request)) as EngineImage[];
  return images.flatMap(({ RepoTags, RepoDigests }) => [RepoTags ?? [], RepoDigests ?? []].flat());
}

type BaseImage = keyof typeof fallbackImages;

/**
 * @param previous the fallback images of the last build; undefined if the stack has not built from this base image yet.
 * @returns the fallback image, or undefined for the pinned one.
 */
export async function chooseBaseImage(
  engine: Engine,
  image: BaseImage,
  variable: string,
  previous: { readonly [Image in BaseImage]?: string | undefined } | undefined,
): Promise<string | undefined> {
  const chosen = process.env[variable];
  if (chosen || process.env[`${variable}_PINNED`]) return chosen || undefined;
  if (previous !== undefined) return previous[image];
  return (await imageNames(engine)).find((name) => name === fallbackImages[image]);
}
