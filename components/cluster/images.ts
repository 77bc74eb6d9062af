import * as pulumi from "@pulumi/pulumi";
import { planBuild } from "../../lib/cluster/changes/builds.ts";
import { registryImageName, registryOf } from "../../lib/docker/images/registry.ts";
import {
  buildArgsOf,
  buildContext,
  imageChoice,
  type ImageChoice,
  imageRef,
} from "../../lib/serf/image.ts";
import { optionsAfter, type StackPlan } from "../stack/stackPlan.ts";
import { MemberImage } from "./memberImage.ts";
import { PushedImage } from "./pushedImage.ts";

export interface Images {
  /** The image of the seed, of the host's agent and of every group that does not choose its own. */
  readonly main: MemberImage;
  readonly all: readonly MemberImage[];
  /** The names by which the engines know the images, the main one first. */
  readonly refs: readonly string[];
  /** The images in the registry, by their `ref`; empty if all members run on the engine that builds them. */
  readonly pushed: ReadonlyMap<string, PushedImage>;
  /** The resources that must exist before a container is created from these images. */
  readonly ready: readonly pulumi.Resource[];
}

/** Declares the main Serf image, the Serf images of groups with their own image settings, and the derived images. */
export function declareImages(plan: StackPlan): Images {
  const { nameOf, settings, extension, labels } = plan;
  const main = declareSerfImage(plan, "image", settings);
  const serfImages = new Map([[main.ref, main]]);
  for (const { name, image } of settings.groups) {
    const choice = { ...settings, ...image };
    const ref = refOf(plan, choice);
    if (!serfImages.has(ref)) serfImages.set(ref, declareSerfImage(plan, `image-${name}`, choice));
  }
  const derived = extension.images.map(({ id, type, ref, context, buildArgs, outputs }) => {
    const build = planBuild(plan, { image: ref, context, buildArgs, isCachedByTag: true });
    return new MemberImage(nameOf(id), { type, build, baseImages: [main], outputs }, plan.engine);
  });
  const all = [...serfImages.values(), ...derived];
  if (settings.registry === undefined) {
    return { main, all, refs: all.map(({ ref }) => ref), pushed: new Map(), ready: all };
  }
  const registry = registryOf(settings);
  const pushed = new Map(
    all.map((image, index) => {
      const name = nameOf(index === 0 ? "pushed-image" : `pushed-image-${index}`);
      return [
        image.ref,
        new PushedImage(name, { image, registry, labels }, optionsAfter(plan, ...all)),
      ];
    }),
  );
  const refs = all.map(({ ref }) => registryImageName(registry, ref));
  return { main, all, refs, pushed, ready: [...pushed.values()] };
}

export function declareSerfImage(plan: StackPlan, id: string, wanted: ImageChoice): MemberImage {
  const { nameOf, settings, fallbacks, builder, labels } = plan;
  const { limits, convergenceTimeout: timeout, maxUnavailable } = settings;
  const choice = imageChoice(wanted, fallbacks);
  const { handlerFolder } = choice;
  const ref = refOf(plan, wanted);
  const source = {
    image: ref,
    context: buildContext,
    buildArgs: buildArgsOf(choice),
    handlerFolder,
  };
  const args = {
    build: planBuild(plan, source),
    // In a rolling change a broken image must be found before the first member is replaced.
    check: maxUnavailable === undefined ? undefined : { labels, limits, timeout },
    inputs: { ...choice },
    outputs: {
      ref,
      builder,
      standInBuilder: fallbacks.builderImage,
      standInRuntime: fallbacks.runtimeImage,
    },
  };
  return new MemberImage(nameOf(id), args, plan.engine);
}

function refOf({ names, fallbacks }: StackPlan, choice: ImageChoice): string {
  return imageRef(names.prefix, imageChoice(choice, fallbacks));
}
