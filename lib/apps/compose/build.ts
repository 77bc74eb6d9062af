/** Converts a service's `image` or `build`. */
import { isAbsolute, relative, resolve } from "node:path";
import { sshSource } from "../../docker/images/builder.ts";
import { isWithin, realPath } from "../../host/secretFiles.ts";
import {
  type Conversion,
  isStorable,
  projectPath,
  type Service,
  type WrittenApp,
} from "./conversion.ts";
import { imageNameOf, normalizeImage } from "./images.ts";
import type { ComposeProject } from "./model.ts";
import { requireSource } from "./sources.ts";
import { convertSecrets } from "./variables.ts";

/** The keys of `build` that do not change what the image runs. */
const harmlessKeys =
  /^(cache_from|cache_to|labels|tags|pull|no_cache|platforms|provenance|sbom|x-.*)$/;

/** The name of the service that builds an image; undefined if it comes from elsewhere. */
export function builderOf(project: ComposeProject, image: string): string | undefined {
  const services = Object.entries(project.services ?? {});
  return services.find(([name, { build }]) => build && imageNameOf(project, name) === image)?.[0];
}

export function convertSource(conversion: Conversion, service: Service): WrittenApp {
  const { project, secrets: passwords } = conversion;
  const { compose, build, note, requireDecision } = service;
  if (build === undefined) return { image: compose.image };
  const { context, dockerfile = "Dockerfile", target, args = {}, secrets, ssh, ...others } = build;
  if (compose.image !== undefined)
    note("image", "is left out: the stack builds this image, and names it itself.");
  const baseBuilder = builderOf(project, normalizeImage(service.dockerfile?.base ?? ""));
  if (baseBuilder !== undefined && baseBuilder !== service.name) {
    requireDecision(
      "build",
      `starts from the image of ${baseBuilder}, which only Compose builds under that name. Make the two stages of one Dockerfile.`,
    );
  }
  for (const key of Object.keys(others)) {
    if (harmlessKeys.test(key)) note(`build.${key}`, "is left out: it has no equivalent.");
    else
      requireDecision(
        `build.${key}`,
        "is left out: it has no equivalent. Use a Dockerfile that does without.",
      );
  }
  const plainArgs = Object.entries(args).filter(([name, value]) => {
    if (value === null) note("build.args", `${name} is left out: it has no value here.`);
    else if (passwords.isSecret(name, value))
      requireDecision("build.args", `${name} is left out: it is a secret. Use build.secrets.`);
    else if (!isStorable(value))
      requireDecision(
        "build.args",
        `${name} is left out: it must not begin with a tab or a line break.`,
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
  const file = isAbsolute(dockerfile)
    ? relative(context, dockerfile)
    : dockerfile.replace(/^\.\//, "");
  const folder = isLocal ? projectPath(context) : context.replace(/\/\/.*@/, "//");
  const details = {
    dockerfile: file === "Dockerfile" ? undefined : file,
    target,
    args: Object.fromEntries(plainArgs),
    secrets: convertSecrets(conversion, service, secrets),
    ssh,
  };
  const hasDetails = Object.values(details).some((value = {}) => Object.keys(value).length > 0);
  return { build: hasDetails ? { context: folder, ...details } : folder };
}
