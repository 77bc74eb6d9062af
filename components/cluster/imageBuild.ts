import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { BuildSource, PlannedBuild } from "../../lib/cluster/builds/builds.ts";
import type { MemberImageBuild } from "../../lib/cluster/workloads/build.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import {
  type ImageBuild,
  type ImageRemovalInput,
  secretVariable,
} from "../../lib/docker/images/build.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { generationLabel, type Labels } from "../../lib/naming/labels.ts";
import { orUnknown } from "../../lib/naming/resourceTypes.ts";
import { runScript, type ScriptArgs } from "../runtime/runScript.ts";
import type { ImageEngine } from "./pulledImage.ts";

/** Declares an image that is built on the engine, and removed with the stack. */
export function declareImageBuild(
  name: string,
  build: PlannedBuild & { readonly workloadImageId?: pulumi.Input<string> },
  opts: pulumi.CustomResourceOptions,
  baseImages: readonly pulumi.Input<pulumi.Resource>[] = [],
): docker.RemoteImage {
  const { source, generation, builder, isBuilt } = build;
  const { image, context, dockerfile, buildArgs, isCachedByTag = false } = source;
  const isCached = isBuilt && isCachedByTag;
  const labels = { ...build.labels, [generationLabel]: generation };
  // The provider removes images by name, which would also remove the replacement of a lost image. So a command removes
  // the image. The image depends on that command, which is therefore destroyed last, when no container uses the image.
  const dependsOn = [declareImageRemoval(name, image, build.labels, opts), ...baseImages];
  if (builder === "provider") {
    // The provider reads `label` with BuildKit, and `labels` with DOCKER_BUILDKIT=0. An image without labels would not
    // be recognized as this stack's. A state may have only `label`, which is no reason to rebuild their images.
    const args = {
      name: image,
      keepLocally: true,
      build: { context, ...(dockerfile && { dockerfile }), buildArgs, label: labels, labels },
    };
    const ignoreChanges = [
      ...(isBuilt ? ["build.labels"] : []),
      ...(isCached ? ["build.context", "build.buildArgs"] : []),
    ];
    return new docker.RemoteImage(name, args, { ...opts, dependsOn, ignoreChanges });
  }
  // The provider's own build uses BuildKit on the engine of its process's `DOCKER_HOST`, without TLS. It ignores the
  // provider's `host` and the docker client's contexts
  // (https://github.com/kreuzwerker/terraform-provider-docker/blob/96d331c98ff4/internal/provider/docker_cli.go).
  // So the docker client builds the image on other engines, and the provider finds it there; see `imageBuilder`.
  const ignoreChanges = isCached ? ["stdin", "environment"] : [];
  const command = runScript(`${name}-build`, clientBuild(source, labels, build.workloadImageId), {
    ...opts,
    dependsOn: [...baseImages],
    ignoreChanges,
  });
  return new docker.RemoteImage(
    name,
    { name: image, keepLocally: true, triggers: { built: generation } },
    { ...opts, dependsOn: [...dependsOn, command] },
  );
}

function clientBuild(
  source: BuildSource,
  labels: ImageBuild["labels"],
  workloadImageId: pulumi.Input<string> | undefined,
): ScriptArgs {
  const { image, context, buildArgs, setting, handlerFolder, dockerfile, target, secrets, ssh } =
    source;
  // Existing states have the keys in this order.
  const input: MemberImageBuild = {
    image,
    context,
    buildArgs,
    labels,
    setting,
    handlerFolder,
    dockerfile,
    target,
    secrets,
    ssh,
    workloadImage: source.workloadImage,
    pull: source.pull,
    bases: source.bases,
  };
  const variables = source.secretValues?.map(
    (value, index) => [secretVariable(index), pulumi.secret(orUnknown(value))] as const,
  );
  return {
    identity: { role: "imageBuild" },
    create: "imageBuild",
    input: { ...input, workloadImageId },
    environment: variables && Object.fromEntries(variables),
  };
}

interface ImageCopyArgs {
  /** Its name with the tag, in the registry. */
  readonly image: string;
  /** What the engine pulls. Default: that name. */
  readonly reference?: pulumi.Input<string>;
  readonly engine: ImageEngine;
  readonly labels: Labels;
  /** Default: only what provides the reference. */
  readonly after?: readonly pulumi.Resource[];
}

/**
 * Declares one of the stack's own images on an engine that pulls it from the registry. The provider never removes an
 * image: it would fail on one that containers still use after a revert, and so would every later `up`.
 */
export function declareImageCopy(
  name: string,
  { image, reference = image, engine, labels, after = [] }: ImageCopyArgs,
  opts: pulumi.ResourceOptions,
): docker.RemoteImage {
  const provider = engine.link.providers.docker;
  // Through its dependency, the command is dropped from the state with a lost engine.
  const options = { ...opts, dependsOn: provider };
  const dependsOn = [...after, declareImageRemoval(name, image, labels, options, engine)];
  const args = { name: reference, keepLocally: true };
  return new docker.RemoteImage(name, args, { ...opts, provider, dependsOn });
}

/** @param engine default: that of the parent. */
export function declareImageRemoval(
  name: string,
  image: string,
  labels: Labels,
  opts: pulumi.CustomResourceOptions,
  engine?: Engine,
): pulumi.Resource {
  const input: ImageRemovalInput = { image, labels };
  const run: ScriptArgs = {
    identity: { role: "imageRemoval", engine: engine?.name },
    delete: "imageRemoval",
    input,
    triggers: [image],
    environment: engine && storedVariables(engine),
  };
  return runScript(`${name}-removal`, run, opts);
}
