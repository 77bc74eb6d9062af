import { provideAttributesImage } from "../../lib/cluster/data/backup/attributes.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { chooseBaseImage } from "../../lib/docker/images/fallbackImages.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { toolchain } from "../setup/toolchain.ts";
import type { Stack } from "../stack/state.ts";

/** Provides the image that copies attributes, compiled in the same image as the stack's others. */
export async function attributesImage(engine: Engine, target: Stack): Promise<string> {
  // Another program has no setup, so its `up` has chosen in the same way.
  const defaultBuilder = async () =>
    isInOtherProgram()
      ? await chooseBaseImage(engine, "builderImage", "SERF_BUILDER_IMAGE", undefined)
      : (await toolchain(engine)).env["SERF_BUILDER_IMAGE"];
  return await provideAttributesImage(
    engine,
    async () => target.settings.builderImage ?? (await defaultBuilder()),
  );
}
