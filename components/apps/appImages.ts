import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { builtImage } from "../../lib/apps/builtImage.ts";
import type { AppImage } from "../../lib/apps/versions.ts";
import type { ImageSource } from "../../lib/serf/image.ts";
import { nameOn } from "../../lib/naming/names.ts";
import { pluginPath } from "../../lib/host/packageFolder.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { declareImageBuild, PushedImage } from "../cluster/images.ts";
import type { StackPlan } from "../stack/plan.ts";
import { declarePulledImage, type ImageEngine } from "./pulledImage.ts";

interface AppSource {
  readonly group: string;
  readonly app: Pick<App, "image" | "build">;
  /** Default: the folder is the user's, and may use the image that Serf runs in. */
  readonly buildArgs?: Readonly<Record<string, string>>;
}

/** The image of an app on the engines that run it; several pull from the registry what the first one has built. */
export function declareAppImages(
  name: string,
  plan: StackPlan,
  source: AppSource,
  engines: readonly ImageEngine[],
  parent: pulumi.Resource,
) {
  const { group, app } = source;
  const onEach = <T>(declare: (engine: ImageEngine) => T) =>
    new Map(engines.map((engine) => [engine.named?.name, declare(engine)]));
  // What the cluster builds for itself has no former version; a group may have the same name.
  const hasVersions = source.buildArgs === undefined;
  const rollback = hasVersions ? plan.generations.rollbackImage(group) : undefined;
  const former = rollback && restoredImage(plan, source);
  if (former !== undefined || app.build === undefined) {
    const image = former?.reference ?? app.image!;
    const wanted = { group, image, followsTag: rollback === undefined };
    const pulled = onEach((engine) => declarePulledImage(name, plan, wanted, engine, parent));
    return {
      ref: former?.name ?? image,
      idOn: (engine: string | undefined) => pulled.get(engine)!.id,
      /** Whether the cluster has pulled it, on all these engines. Default: no. */
      isPulled: pulumi
        .all([...pulled.values()].map(({ isPulled }) => isPulled))
        .apply((all) => all.every(Boolean)),
    };
  }
  const { ref, image, reference } = build(name, plan, source, app.build, parent);
  if (reference === undefined) return { ref, idOn: () => image.imageId, built: image };
  const ids = onEach(({ named, link }) => {
    const options = { parent, provider: link.providers.docker };
    const args = { name: reference, keepLocally: hasVersions };
    return new docker.RemoteImage(nameOn(named, `${name}-pulled`), args, options).imageId;
  });
  return { ref, idOn: (engine: string | undefined) => ids.get(engine)! };
}

/** The name with the tag of an app's image. */
export function imageRefOf(plan: StackPlan, source: AppSource): string {
  const { image, build } = source.app;
  return (
    restoredImage(plan, source)?.name ?? (build ? builtImage(plan, source, build).ref : image!)
  );
}

/** The image that a rollback gives an app in place of the one that its settings name. */
function restoredImage(plan: StackPlan, source: AppSource): AppImage | undefined {
  const rollback = plan.generations.rollbackImage(source.group);
  // Under another name the same image would look like a new version to the next preview.
  return rollback && !isDeployedAs(rollback, plan, source) ? rollback : undefined;
}

/** @returns the name with the tag, and what the nodes pull: by its digest if it has one, so that all run the same. */
export function declareSharedImage(
  name: string,
  plan: StackPlan,
  source: AppSource,
  parent: pulumi.Resource,
): { readonly ref: string; readonly reference: pulumi.Output<string> } {
  const { group, app } = source;
  if (app.build !== undefined) {
    const { ref, reference } = build(name, plan, source, app.build, parent);
    return { ref, reference: reference! };
  }
  const ref = app.image!;
  const wanted = { group, image: ref, followsTag: true };
  const engine = { link: plan.engine, named: undefined };
  const { repoDigest } = declarePulledImage(name, plan, wanted, engine, parent);
  return { ref, reference: repoDigest.apply((digest) => digest || ref) };
}

/** Whether the settings name this image of a version, and the state still has it under that name. */
function isDeployedAs({ name, reference }: AppImage, plan: StackPlan, source: AppSource): boolean {
  const { image, build } = source.app;
  const { appImages } = plan.generations.recorded;
  const recorded = [...appImages.values()].filter((one) => one.name === name);
  if (recorded.length === 0) return false;
  // The name of a built image has a hash of its content.
  if (build !== undefined) return name === builtImage(plan, source, build).ref;
  const wanted = reference.split("@").at(-1);
  return name === image && recorded.every(({ digest, id }) => [digest, id].includes(wanted));
}

function build(
  name: string,
  plan: StackPlan,
  app: AppSource,
  from: ImageSource,
  parent: pulumi.Resource,
) {
  const { group, buildArgs: own } = app;
  const { context, dockerfile, target, secrets, ssh } = from;
  const { ref, buildArgs } = builtImage(plan, app, from);
  const source = {
    image: ref,
    context: pluginPath(context),
    dockerfile,
    target,
    secrets,
    ssh,
    buildArgs,
    ...(own === undefined && { setting: `groups.${group}.app.build` }),
    isForApp: true,
  };
  const image = declareImageBuild(name, plan, source, { parent });
  const built = { ref, name: image.name, id: image.imageId };
  const isShared = plan.settings.registry !== undefined;
  const pushed = isShared && new PushedImage(`${name}-pushed`, plan, built, { parent });
  return { ref, image, reference: pushed ? pushed.reference : undefined };
}
