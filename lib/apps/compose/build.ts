/** Converts a service's `image` or `build`. */
import { isAbsolute, relative, resolve } from "node:path";
import { sshSource } from "../../docker/images/builder.ts";
import { isWithin, realPath } from "../../system/localFiles.ts";
import {
  type Conversion,
  isStorable,
  projectPath,
  type Service,
  withoutEmpty,
  type WrittenApp,
} from "./conversion.ts";
import { imageNameOf, normalizeImage, shortName } from "./images.ts";
import type { ComposeProject } from "./model.ts";
import { hasData } from "./mounts.ts";
import { requireSource } from "./sources.ts";
import { convertSecrets } from "./variables.ts";

/** The name of the service that builds an image; undefined if it comes from elsewhere. */
export function builderOf(project: ComposeProject, image: string): string | undefined {
  const services = Object.entries(project.services ?? {});
  return services.find(([name, { build }]) => build && imageNameOf(project, name) === image)?.[0];
}

export interface ImageTag {
  readonly id: string;
  readonly name: string;
}

/**
 * The name that pins a service's image if no registry has it, since the next build takes its present tag. Without a slash
 * it is among Docker Hub's official names, where no stranger can publish it. Undefined if the image needs no such name.
 */
function localTagOf(service: Service): ImageTag | undefined {
  const { compose, build, image, containers } = service;
  const isLocal = !build && !image.digest && !compose.image!.includes("@");
  return isLocal && image.id && containers[0] ? tagFor(shortName(service), image.id) : undefined;
}

function tagFor(name: string, imageId: string): ImageTag {
  const id = imageId.replace("sha256:", "").slice(0, 12);
  return { id, name: `imported-${name}:${id}` };
}

export function missingTags(service: Service): ImageTag[] {
  const tag = localTagOf(service);
  return tag === undefined || service.image.names?.includes(tag.name) ? [] : [tag];
}

/** Compose keeps the image that it has, whereas a stack follows a tag. */
function pinImage(conversion: Conversion, service: Service): string | undefined {
  const { compose, image, note, requireDecision } = service;
  if (compose.image?.includes("@") ?? true) return compose.image;
  const pinned = image.digest ? `${compose.image!}@${image.digest}` : localTagOf(service)?.name;
  if (pinned) note("image: is pinned. To upgrade, replace the whole value with NAME:TAG.");
  // If the engine has no containers of the project, the report says this once for all services.
  if (image.id === undefined && conversion.engine?.containers.length) {
    (hasData(conversion) ? requireDecision : note)(
      "image: is not on this Docker engine, so the stack follows the tag, which may upgrade your data. Name the version that ran.",
    );
  }
  return pinned ?? compose.image;
}

/** No image records which one it was built from, so the import cannot pin that. */
function reportRebuild(conversion: Conversion, service: Service): void {
  const { dockerfile, containers, note, requireDecision } = service;
  if (containers[0] === undefined || /@|^scratch$/.test(dockerfile?.base ?? "")) return;
  // The container's own name for its image may have been built again.
  const { id, name } = tagFor(service.name.toLowerCase(), containers[0].inspected.Image);
  (hasData(conversion, [service]) ? requireDecision : note)(
    `build: runs again, and FROM may name a newer image by now. To keep the one that ran, run \`docker tag ${id} ${name}\`, and replace groups.${service.group}.app.build by \`image: ${name}\`.`,
  );
}

export function convertSource(conversion: Conversion, service: Service): WrittenApp {
  const { project, secrets: passwords } = conversion;
  const { compose, build, note, requireDecision } = service;
  if (build === undefined) return { image: pinImage(conversion, service) };
  reportRebuild(conversion, service);
  const { context, dockerfile = "Dockerfile", target, args = {}, secrets, ssh, pull } = build;
  if (compose.image !== undefined)
    note("image: is left out: the stack builds this image, and names it itself.");
  const baseBuilder = builderOf(project, normalizeImage(service.dockerfile?.base ?? ""));
  if (baseBuilder !== undefined && baseBuilder !== service.name) {
    requireDecision(
      `build: starts from the image of ${baseBuilder}, which only Compose builds under that name. Make the two stages of one Dockerfile.`,
    );
  }
  const plainArgs = Object.entries(args).filter(([name, value]) => {
    if (value === null) note(`build.args: ${name} is left out: it has no value here.`);
    else if (passwords.hasPassword(name, value) || passwords.isPrivate(name, value))
      requireDecision(
        `build.args: ${name} is left out: its value may be private. Add it to build.secrets, or else to build.args.`,
      );
    else if (!isStorable(value))
      requireDecision(
        `build.args: ${name} is left out: it must not begin with a tab or a line break.`,
      );
    else return true;
    return false;
  });
  const isLocal = isAbsolute(context);
  if (isLocal) requireSource(conversion, service, "build", context);
  const dockerfilePath = realPath(resolve(context, dockerfile));
  if (isLocal && dockerfilePath && !isWithin(dockerfilePath, realPath(context) ?? context))
    requireSource(conversion, service, "build.dockerfile", resolve(context, dockerfile));
  for (const [, key] of (ssh ?? []).map(sshSource)) {
    if (key !== undefined) requireSource(conversion, service, "build.ssh", resolve(key));
  }
  const file = relative(context, resolve(context, dockerfile));
  const folder = isLocal ? projectPath(context) : context.replace(/\/\/.*@/, "//");
  const details = {
    dockerfile: file === "Dockerfile" ? undefined : file,
    target,
    args: Object.fromEntries(plainArgs),
    secrets: convertSecrets(conversion, service, secrets),
    ssh,
    pull,
  };
  const isPlain = Object.keys(withoutEmpty(details)).length === 0;
  return { build: isPlain ? folder : { context: folder, ...details } };
}
