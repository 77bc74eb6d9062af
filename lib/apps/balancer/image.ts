/** The balancer's image, which is built from the stack's Serf image and the HAProxy image. */
import { isDeepStrictEqual } from "node:util";
import { hashBuild } from "../../docker/images/buildContext.ts";
import { ownPath } from "../../host/packageFolder.ts";
import { imageName } from "../../naming/names.ts";
import {
  balancerImageType,
  commandType,
  imageType,
  type RecordedResource,
} from "../../naming/resourceTypes.ts";

/** Relative, so that the state contains no path of a particular machine. */
export const balancerContext = ownPath("components/apps/images/balancer");

/**
 * The versions of the program in that folder. The first has no number in the state. Since the second it adds only the
 * servers that the configuration allows, since the third it keeps certificates when their authority changes, and since
 * the fourth it switches instances without a reload and waits for slow requests when it stops.
 */
export const programVersions = { first: 1, servers: 2, certificates: 3, switching: 4 } as const;

const program = programVersions.switching;

/** The name with the tag, which is known before the build, and what it is built from. */
export interface BalancerBuild {
  readonly ref: string;
  readonly buildArgs: Readonly<Record<string, string>>;
  /** The version of the program in it; undefined for the first one. */
  readonly program: number | undefined;
}

/** What goes into the image beside the folder. */
interface BalancerBuildArgs {
  readonly prefix: string;
  /** The name of the stack's image on the engine that builds. */
  readonly serfImage: string;
  /** Undefined for the images that the Dockerfile pins. */
  readonly builderImage: string | undefined;
  readonly haproxyImage: string | undefined;
}

/**
 * @param previous the balancer's current image.
 * @param needed the oldest of the {@link programVersions} that does what the settings ask for.
 */
export function balancerBuild(
  { prefix, serfImage, builderImage, haproxyImage }: BalancerBuildArgs,
  previous: BalancerBuild | undefined,
  needed: number,
): BalancerBuild {
  const buildArgs = {
    SERF_IMAGE: serfImage,
    ...(builderImage !== undefined && { BUILDER_IMAGE: builderImage }),
    ...(haproxyImage !== undefined && { HAPROXY_IMAGE: haproxyImage }),
  };
  // A new image replaces the container, which causes about a second of downtime.
  const version = previous?.program ?? programVersions.first;
  const isSufficient = version >= needed && version < program;
  if (isSufficient && isDeepStrictEqual(previous?.buildArgs, buildArgs))
    return { ref: previous!.ref, buildArgs, program: previous!.program };
  const ref = imageName(prefix, `balancer-${hashBuild(balancerContext, buildArgs)}`);
  return { ref, buildArgs, program };
}

/** The image that a balancer had after the last `up`, as the state describes it. */
export function recordedBalancerImage(
  resources: readonly RecordedResource[],
): (BalancerBuild & { readonly haproxyFallback: string | undefined }) | undefined {
  const componentOutputs = resources.find(({ type }) => type === balancerImageType)?.outputs;
  const childOutputs = (wanted: string, suffix: string) =>
    resources.find(
      ({ urn, type }) =>
        type === wanted && urn.includes(`${balancerImageType}$`) && urn.endsWith(suffix),
    )?.outputs;
  const image = childOutputs(imageType, "");
  if (componentOutputs === undefined || image === undefined) return undefined;
  // The docker client builds it by a command, whose input is JSON.
  const input = childOutputs(commandType, "-build")?.["stdin"];
  const build = (typeof input === "string" ? JSON.parse(input) : image["build"]) as
    { readonly buildArgs?: Readonly<Record<string, string>> } | undefined;
  const program = componentOutputs["program"] as number | undefined;
  const haproxyFallback = componentOutputs["standIn"] as string | undefined;
  return {
    ref: String(image["name"]),
    buildArgs: build?.buildArgs ?? {},
    program,
    haproxyFallback,
  };
}
