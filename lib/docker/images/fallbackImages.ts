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
