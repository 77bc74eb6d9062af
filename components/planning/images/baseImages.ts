import type { Engine } from "../../../lib/docker/engine.ts";
import type { FallbackImages } from "../../../lib/serf/image.ts";
import { chooseBaseImage } from "../../../lib/docker/images/fallbackImages.ts";
import type { RecordedState } from "../../../lib/cluster/state/recorded.ts";

/**
 * Chooses between the pinned base images and the fallback images that setup builds without a registry. The npm scripts
 * pass their choice in variables. Under plain Pulumi a stack keeps its base images, since other base images would
 * replace every member, and a new stack takes the fallback images if the engine has them.
 */
export async function chooseBaseImages(
  engine: Engine,
  recorded: RecordedState,
): Promise<FallbackImages> {
  const previous = recorded.builder === undefined ? undefined : recorded.fallbacks;
  const [builderImage, runtimeImage] = await Promise.all([
    chooseBaseImage(engine, "builderImage", "SERF_BUILDER_IMAGE", previous),
    chooseBaseImage(engine, "runtimeImage", "SERF_RUNTIME_IMAGE", previous),
  ]);
  return { builderImage, runtimeImage };
}
