import { provideAttributesImage } from "../../../lib/cluster/data/backup/attributes.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { clientEngine } from "../../../lib/docker/engine.ts";

/** The image that copies attributes, on this machine's engine. */
export function attributesImage(): Promise<string> {
  return provideAttributesImage(
    clientEngine(),
    async () => (await toolchain(clientEngine())).env["SERF_BUILDER_IMAGE"],
  );
}
