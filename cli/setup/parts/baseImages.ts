import { readFileSync } from "node:fs";
import { join } from "node:path";
import { clientError } from "../../../lib/docker/client.ts";
import { type Engine, runDocker } from "../../../lib/docker/engine.ts";
import { fallbackImages, imageNames } from "../../../lib/docker/images/fallbackImages.ts";
import { UserError } from "../../../lib/system/errors.ts";
import { packageFolder } from "../../../lib/pulumi/packageFolder.ts";
import { makeHaproxyImage, makeSerfBaseImages } from "../tools/debianImages.ts";
import { during, say } from "../tools/progress.ts";
import type { Part, Provider } from "./part.ts";

const fallbacks = {
  // The smaller one first: if no registry can be reached, its pull fails soon.
  RUNTIME_IMAGE: fallbackImages.runtimeImage,
  BUILDER_IMAGE: fallbackImages.builderImage,
};

/**
 * The images that Serf is compiled in and runs in.
 *
 * @param replaced those that a stack's settings replace, for example with a mirror's. Default: none.
 */
export function baseImageProvider(
  engine: Engine,
  replaced: readonly (keyof typeof fallbackImages)[] = [],
): Provider {
  const needed = Object.entries(fallbacks).filter(
    ([, image]) => !replaced.some((setting) => fallbackImages[setting] === image),
  );
  const source = "Debian's busybox and this machine's Go";
  const providerOf = (images: Readonly<Record<string, string>>) =>
    imageProvider(engine, "docker", images, source, makeSerfBaseImages);
  const [all, reduced] = [providerOf(fallbacks), providerOf(Object.fromEntries(needed))];
  if (replaced.length === 0) return all;
  // Commands that do not read the settings look for all images, and must come to the same choice.
  const find = async () => (await Promise.all([all.find(), reduced.find()])).find(Boolean);
  return { ...reduced, find };
}

const haproxy = { HAPROXY_IMAGE: fallbackImages.haproxyImage };

/** The base image of the balancer. Only stacks with a balancer need it. */
export function haproxyImageProvider(engine: Engine): Provider {
  return imageProvider(engine, "docker/balancer", haproxy, "Debian's haproxy", makeHaproxyImage);
}

/**
 * Provides the images that a Dockerfile pins, or fallback images when no registry is reachable. `fallbacks` is keyed by
 * build argument. `SERF_<argument>` passes on the name of a fallback image, and `SERF_<argument>_PINNED` selects the
 * pinned image.
 */
function imageProvider(
  engine: Engine,
  context: string,
  fallbacks: Readonly<Record<string, string>>,
  source: string,
  createFallbacks: (engine: Engine) => Promise<void>,
): Provider {
  const pinned = Object.keys(fallbacks).map((name) => pinnedImage(context, name));
  const pullCommands = pinned.map((image) => `\`docker pull ${image}\``).join(", ");
  const fallbackNames = Object.values(fallbacks);
  const variables = Object.entries(fallbacks).map(
    ([name, image]) => [`SERF_${name}`, image] as const,
  );
  const pinnedPart: Part = {
    tools: toolsOf(pinned, "image registry"),
    env: Object.fromEntries(variables.map(([variable]) => [`${variable}_PINNED`, "true"])),
  };
  const fallbackPart: Part = {
    tools: toolsOf(fallbackNames, `made from ${source}`),
    env: Object.fromEntries(variables),
  };
  return {
    find: async () => {
      const present = new Set(await imageNames(engine).catch(() => []));
      // The Docker engine omits the tag from an image name that has a digest.
      const names = pinned.map((image) => image.replace(/:[^:@/]+(?=@)/, ""));
      if (names.every((name) => present.has(name))) return pinnedPart;
      return fallbackNames.every((image) => present.has(image)) ? fallbackPart : undefined;
    },
    provide: async () => {
      const clientProblem = await clientError(engine);
      if (clientProblem !== undefined)
        throw new UserError(`Base images are missing, and ${clientProblem}.`);
      try {
        for (const image of pinned) {
          const pull = () => runDocker(engine, ["pull", image], 600_000);
          await during(`pulling ${image.replace(/@.*/, "")}`, pull);
        }
        return pinnedPart;
      } catch (error) {
        const { message } = error as Error;
        if (!isUnreachable(message)) {
          throw new UserError(
            `A base image cannot be pulled. Fix that, and run this command again. ${message}`,
          );
        }
        say(
          `no image registry can be reached from here, so base images are made from ${source}; once one can be reached, ` +
            `${pullCommands} switches to the official images`,
        );
      }
      await during("making base images", () => createFallbacks(engine));
      return fallbackPart;
    },
    missing: () => `Base images are missing on the engine: ${pullCommands}.`,
  };
}

/** The image that a Dockerfile pins for one of its arguments. */
export function pinnedImage(context: string, argument: string): string {
  const file = join(packageFolder, context, "Dockerfile");
  return new RegExp(`^ARG ${argument}=(\\S+)$`, "m").exec(readFileSync(file, "utf8"))![1]!;
}

function toolsOf(images: readonly string[], source: string) {
  return images.map((image) => {
    const [, name, version] = /^(.*?):([^@]*)/.exec(image)!;
    return { name: `image ${name!}`, version: version!, source };
  });
}

/**
 * Whether a pull failed before it reached a registry: in the network or at a blocking proxy. Other errors, such as a
 * rate limit, can be fixed and must not select the fallback images, which would then stay in use.
 */
export function isUnreachable(message: string): boolean {
  const inTransport =
    /\b(Get|Head) "?https?:\/\/\S+?"?: (?!unauthorized|denied|toomanyrequests|received unexpected)/;
  return inTransport.test(message) || /did not answer in time|HTTP 403|403 Forbidden/.test(message);
}
