/** The image of a group with a workload: the user's image, to which docker/workload.Dockerfile adds Serf. */
import type { ImagePullInput } from "../../docker/images/pull.ts";
import type { RegistryLogin } from "../../docker/images/logins.ts";
import type { ResolvedTag } from "../../docker/images/tags.ts";
import { imageName, workloadImageTags } from "../../naming/names.ts";
import { orUnknown } from "../../naming/resourceTypes.ts";
import { buildContext, imageChoice, imageRef } from "../../serf/image.ts";
import type { JoinerGroup } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import type { BuildSource } from "../builds/builds.ts";
import { builtImage, type ImageNaming, userBuild } from "../builds/builtImage.ts";
import { hashOf } from "../containers/description.ts";

export interface WorkloadImage {
  /** The name with the tag, which changes with the user's image and with the Serf image. */
  readonly ref: string;
  /** The user's image. */
  readonly base: { readonly kind: "built"; readonly source: BuildSource } | PulledBase;
  /** The name of the Serf image whose files are added. */
  readonly serfImage: string;
  readonly source: BuildSource;
}

export interface PulledBase {
  readonly kind: "pulled";
  readonly pull: ImagePullInput;
  /** Undefined if the docker client's login is used. */
  readonly login: RegistryLogin | undefined;
  readonly tag: ResolvedTag;
  /** The ID of the image that the workload has, if it keeps that image. Default: the image's resource finds one. */
  readonly keptId?: string | undefined;
}

/** @param pulled the user's image, if the workload has `image` instead of `build`. */
export function planWorkloadImage(
  context: ImageNaming & { readonly settings: ClusterSettings },
  { name: group, image: serfChoice, workload }: JoinerGroup,
  pulled: PulledBase | undefined,
): WorkloadImage {
  const { names, fallbacks, settings } = context;
  const setting = `groups.${group}.workload`;
  const tags = workloadImageTags(group);
  const serfImage = imageRef(names.prefix, imageChoice({ ...settings, ...serfChoice }, fallbacks));
  const built = () => {
    const build = workload!.build!;
    const image = {
      ...builtImage(context, tags.base, build),
      setting: `${setting}.build`,
    };
    return { kind: "built", source: userBuild(build, image, settings.secrets) } as const;
  };
  const base = pulled ?? built();
  // A pulled image keeps its name when its tag moves, and gets new triggers.
  const version =
    base.kind === "built" ? [base.source.image] : [base.pull.image, ...base.tag.triggers];
  const ref = orUnknown(
    imageName(names.prefix, `${tags.member}-${hashOf([serfImage, ...version])}`),
  );
  const source = {
    image: ref,
    context: buildContext,
    dockerfile: "workload.Dockerfile",
    buildArgs: { SERF_IMAGE: serfImage },
    workloadImage: base.kind === "built" ? base.source.image : base.pull.image,
    setting,
    // Only the client's build can inspect the user's image first.
    needsClient: true,
    isCachedByTag: true,
  };
  return { ref, base, serfImage, source };
}
