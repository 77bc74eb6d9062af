import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { AppImagePlan, BuiltImagePlan } from "../../lib/apps/plan/images.ts";
import { registryImageName } from "../../lib/docker/images/registry.ts";
import { perEngineName } from "../../lib/naming/names.ts";
import { declareImageBuild, declareImageCopy } from "../cluster/imageBuild.ts";
import { PushedImage } from "../cluster/pushedImage.ts";
import { declarePulledImage, type ImageEngine } from "../cluster/pulledImage.ts";

export interface DeclaredImage {
  /** Returns the image's ID on an engine, by the engine's name. */
  readonly idOn: (engine: string | undefined) => pulumi.Output<string>;
  /** Whether the cluster pulled the image on all engines. Default: false. */
  readonly isPulled?: pulumi.Output<boolean>;
  /** The resource of an image that was built on the only engine. Default: there is none. */
  readonly built?: pulumi.Resource;
}

/**
 * Declares an image on the engines that run it. With several engines, the first builds and pushes it, and all pull it.
 */
export function declareAppImage(
  name: string,
  plan: AppImagePlan,
  engines: readonly ImageEngine[],
  parent: pulumi.Resource,
): DeclaredImage {
  const perEngine = <T>(declare: (engine: ImageEngine) => T) =>
    new Map(engines.map((engine) => [engine.name, declare(engine)]));
  if (plan.kind === "pulled") {
    const pulled = perEngine((engine) => declarePulledImage(name, plan, engine, parent));
    return {
      idOn: (engine) => pulled.get(engine)!.id,
      isPulled: pulumi
        .all([...pulled.values()].map(({ isPulled }) => isPulled))
        .apply((all) => all.every(Boolean)),
    };
  }
  const { image, reference } = buildAndPush(name, plan, parent);
  if (reference === undefined) return { idOn: () => image.imageId, built: image };
  const pushed = registryImageName(plan.registry!, plan.ref);
  const ids = perEngine((engine) => {
    const id = perEngineName(engine, `${name}-pulled`);
    const copy = { image: pushed, reference, engine, labels: plan.build.labels };
    if (!plan.isVersioned) return declareImageCopy(id, copy, { parent }).imageId;
    // The release removes the versions that no rollback needs.
    const options = { parent, provider: engine.link.providers.docker };
    return new docker.RemoteImage(id, { name: reference, keepLocally: true }, options).imageId;
  });
  return { idOn: (engine) => ids.get(engine)! };
}

/** @returns the reference that Swarm nodes pull: the digest if there is one, so that all nodes run the same image. */
export function declareServiceImage(
  name: string,
  plan: AppImagePlan,
  manager: ImageEngine,
  parent: pulumi.Resource,
): pulumi.Output<string> {
  if (plan.kind === "built") return buildAndPush(name, plan, parent).reference!;
  const { repoDigest } = declarePulledImage(name, plan, manager, parent);
  return repoDigest.apply((digest) => digest || plan.ref);
}

function buildAndPush(
  name: string,
  { ref, build, registry }: BuiltImagePlan,
  parent: pulumi.Resource,
) {
  const image = declareImageBuild(name, build, { parent });
  if (registry === undefined) return { image, reference: undefined };
  const args = {
    image: { ref, name: image.name, id: image.imageId },
    registry,
    labels: build.labels,
  };
  return { image, reference: new PushedImage(`${name}-pushed`, args, { parent }).reference };
}
