/** `secretEnvironment` needs a shell in the app's image. */
import { ignoreEngineError } from "../docker/api.ts";
import { statPath } from "../docker/archive.ts";
import type { Engine } from "../docker/engine.ts";
import type { FoundContainer } from "../docker/found.ts";
import { currentImage } from "../docker/images/currentImage.ts";
import { findImage } from "../docker/images/pull.ts";
import { inspect } from "../docker/inventory.ts";
import { withContainer } from "../docker/temporary.ts";
import { appLabel, type Labels } from "../naming/labels.ts";
import { shell } from "./entrypoint.ts";

export function missingShellError(group: string): string {
  return (
    `groups.${group}.app.secretEnvironment needs ${shell}, which the image does not have; list the secrets in ` +
    "`secrets` instead, and let the app read them from /run/secrets"
  );
}

/**
 * Whether an image is known to have no shell. One that has yet to be built or pulled is not.
 *
 * @param containers the stack's containers on this engine.
 */
export async function lacksShell(
  engine: Engine,
  image: string,
  containers: readonly FoundContainer[],
  labels: Labels,
): Promise<boolean> {
  const isMissingIn = async (container: string) => {
    const hasShell = (await statPath(engine, container, shell)) !== undefined;
    // The engine gives the same answer if the container is gone.
    await inspect(engine, container);
    return !hasShell;
  };
  const probe = async () => {
    const { Id: id } = (await findImage(engine, image)) ?? {};
    if (id === undefined) return false;
    const deployed = containers.find((container) => container.labels[appLabel] === image);
    const hasImage = deployed !== undefined && (await inspect(engine, deployed.id)).Image === id;
    const isMissing = await (hasImage
      ? isMissingIn(deployed.id)
      : withContainer(engine, { Image: id, Labels: labels }, isMissingIn));
    // The tag may have moved to an image that has one.
    return isMissing && (await currentImage(engine, image, false))?.onEngine !== undefined;
  };
  return (await probe().catch(ignoreEngineError)) ?? false;
}
