import { contextFiles, hashBuild } from "../docker/images/buildContext.ts";
import { hashFiles, readHandlerFolder } from "../docker/images/handlerFiles.ts";
import { ownPath } from "../pulumi/packageFolder.ts";
import { imageName } from "../naming/names.ts";

/** The inputs of an image, in addition to the folder `docker`; see the settings with these names. */
export interface ImageChoice {
  readonly serfVersion: string;
  readonly builderImage: string | undefined;
  readonly runtimeImage: string | undefined;
  readonly handlerFolder?: string | undefined;
  readonly swarm?: string;
}

type BuildArgs = Readonly<Record<string, string>>;

/** The build context of the images. Relative, so that the state contains no path of a particular machine. */
export const buildContext = ownPath("docker");

/** The folders of the build context that have an image of their own. All other files belong to the Serf image. */
const programs = ["attributes", "balancer", "proxy", "scheduler"] as const;

type Program = (typeof programs)[number];

/** A plan asks for the same hash many times, and each would read the whole build context. */
const hashes = new Map<string, string>();

/** Hashes only the files of one image, so that an edit of the balancer replaces no other member. */
export function hashOwnImage(program: Program | undefined, args: BuildArgs): string {
  const key = JSON.stringify([program, args]);
  const hash = hashes.get(key) ?? hashBuild(buildContext, args, {}, filesOf(program));
  hashes.set(key, hash);
  return hash;
}

function filesOf(program: Program | undefined): string[] {
  const programOf = (file: string) => programs.find((name) => file.startsWith(`${name}/`));
  return contextFiles(buildContext).filter((file) => programOf(file) === program);
}

/** Fills in the fallbacks for base images that are not set. */
export function imageChoice(choice: ImageChoice, fallbacks: FallbackImages): ImageChoice {
  const { serfVersion, builderImage, runtimeImage, handlerFolder, swarm } = choice;
  return {
    serfVersion,
    // Containers get the scripts through the configuration volume, which services do not have.
    ...(handlerFolder !== undefined && swarm === "services" && { handlerFolder }),
    builderImage: builderImage ?? fallbacks.builderImage,
    runtimeImage: runtimeImage ?? fallbacks.runtimeImage,
  };
}

export function imageRef(prefix: string, choice: ImageChoice): string {
  const { handlerFolder } = choice;
  const handlers =
    handlerFolder === undefined ? {} : { handlers: hashFiles(readHandlerFolder(handlerFolder)) };
  return imageName(prefix, hashOwnImage(undefined, { ...buildArgsOf(choice), ...handlers }));
}

export function serfBuild(prefix: string, choice: ImageChoice) {
  const [image, buildArgs] = [imageRef(prefix, choice), buildArgsOf(choice)];
  return { image, context: buildContext, buildArgs, handlerFolder: choice.handlerFolder };
}

/**
 * The build of a program that is compiled on top of the stack's Serf; see docker/compile-serf.sh. Serf's version changes
 * nothing in the program, and so does not count for the tag.
 *
 * @param name the image's name, to which the hash is added.
 */
export function programBuild(
  program: Exclude<Program, "attributes">,
  name: string,
  choice: ImageChoice,
  ownArgs: BuildArgs = {},
) {
  const buildArgs = { ...buildArgsOf({ ...choice, runtimeImage: undefined }), ...ownArgs };
  const hash = hashOwnImage(program, { BUILDER_IMAGE: choice.builderImage ?? "", ...ownArgs });
  return {
    image: `${name}-${hash}`,
    context: buildContext,
    dockerfile: `${program}/Dockerfile`,
    buildArgs,
    isCachedByTag: true,
  };
}

export function buildArgsOf({ serfVersion, builderImage, runtimeImage }: ImageChoice) {
  return {
    SERF_VERSION: serfVersion,
    SERF_SUM: serfChecksums[serfVersion]!,
    ...(builderImage !== undefined && { BUILDER_IMAGE: builderImage }),
    ...(runtimeImage !== undefined && { RUNTIME_IMAGE: runtimeImage }),
  };
}

/** Images to use instead of those pinned in the Dockerfiles; see setup. Default: the pinned ones. */
export type FallbackImages = Partial<Pick<ImageChoice, "builderImage" | "runtimeImage">>;

/**
 * Recorded with the image, so that an upgrade from an earlier image is recognized. Raise it with the first change of
 * its files after a release.
 */
export const imageLayout = 8;

export const upgradeNote =
  "This version has a new member image, so the upgrade replaces every member once, including the balancers. Apps, data, " +
  "keys and addresses stay.";

/** Whether the recorded outputs of an image's component are those of a state format with another image. */
export function isEarlierImage(outputs: Readonly<Record<string, unknown>> | undefined): boolean {
  return outputs?.["ref"] !== undefined && outputs["layout"] !== imageLayout;
}

export type ImageBuilder = "client" | "provider";

/**
 * The Serf releases that the image can be built from, with the checksum of each Go module, which `go mod download
 * -json github.com/hashicorp/serf@vX` prints as `Sum`. The build fails if a module's checksum differs.
 */
export const serfChecksums: Readonly<Record<string, string>> = {
  "0.11.0": "h1:8PbIr0pQOHs5hpBAkbX0teVLckuLvG3qIZm7hZJO0gc=",
  "0.10.4": "h1:TCQOrJXHZ1Xf80c4WBhMM9OwUFgDaIP0R+YvoQUKadI=",
};

/** Why a release is not in the list although a configuration may name it, as the end of a sentence. */
export const refusedSerf: Readonly<Record<string, string>> = {
  "0.10.2": "0.10.2 lacks the fix for security advisory HCSEC-2026-18, which 0.10.4 has",
};

export const defaultSerfVersion = "0.11.0";
