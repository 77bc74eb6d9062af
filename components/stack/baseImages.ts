import type { FallbackImages } from "../../lib/serf/image.ts";
import { fallbackImages, imageNames } from "../../lib/docker/images/fallbackImages.ts";
import type { RecordedState } from "../../lib/cluster/state/recorded.ts";

/**
 * Chooses between the pinned base images and the fallback images that setup builds without a registry. The npm scripts
 * pass their choice in variables. Under plain Pulumi a stack keeps what it was built from,
 * since other base images would replace every member, and a new stack takes the fallback images if the engine has them.
 */
export async function chooseBaseImages(recorded: RecordedState): Promise<FallbackImages> {
  let names: Promise<string[]> | undefined;
  const choose = async (image: keyof typeof fallbackImages, variable: string, isBuilt: boolean) => {
    const chosen = process.env[variable];
    if (chosen || process.env[`${variable}_PINNED`]) return chosen || undefined;
    if (isBuilt) return recorded.fallbacks[image];
    names ??= imageNames();
    return (await names).find((name) => name === fallbackImages[image]);
  };
  const hasSerfImage = recorded.builder !== undefined;
  const hasBalancerImage = recorded.balancerImage !== undefined;
  return {
    builderImage: await choose("builderImage", "SERF_BUILDER_IMAGE", hasSerfImage),
    runtimeImage: await choose("runtimeImage", "SERF_RUNTIME_IMAGE", hasSerfImage),
    haproxyImage: await choose("haproxyImage", "SERF_HAPROXY_IMAGE", hasBalancerImage),
  };
}
