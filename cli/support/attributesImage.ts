import { provideAttributesImage } from "../../lib/apps/backup/attributes.ts";
import { chosenEngine } from "../../lib/docker/context.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import type { CommandStack } from "./stack/arguments.ts";

/** Provides the image that copies attributes on the current engine, compiled in the same image as the stack's others. */
export async function attributesImage(target: CommandStack): Promise<string> {
  // The setup and the build take their engine from the environment, and not from a docker context or the current scope.
  const engine = chosenEngine();
  if (engine !== undefined) Object.assign(process.env, engineEnvironment(engine));
  return await provideAttributesImage(
    async () =>
      target.settings.value("builderImage") ?? (await target.withTools()).env["SERF_BUILDER_IMAGE"],
  );
}
