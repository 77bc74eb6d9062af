import { provideAttributesImage } from "../../lib/cluster/data/backup/attributes.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { toolchain } from "../setup/toolchain.ts";
import type { Stack } from "../stack/state.ts";

/** Provides the image that copies attributes, compiled in the same image as the stack's others. */
export async function attributesImage(engine: Engine, target: Stack): Promise<string> {
  return await provideAttributesImage(
    engine,
    async () => target.settings.builderImage ?? (await toolchain(engine)).env["SERF_BUILDER_IMAGE"],
  );
}
