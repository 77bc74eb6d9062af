/**
 * Compares what Compose resolves now with what it has started. The shell's variables and the files may have changed since.
 * Compose's own hash would not say what differs, and depends on its version.
 */
import { isDeepStrictEqual } from "node:util";
import { isSameFolder } from "../../docker/mounts.ts";
import { realPath } from "../../system/localFiles.ts";
import type { Conversion, Service } from "./conversion.ts";
import { normalizeImage } from "./images.ts";
import { type ComposeProject, type ComposeService, countOf, volumeNameOf } from "./model.ts";
import type { ServiceContainer } from "./observe.ts";

export function reportChangesSinceStart(conversion: Conversion, service: Service): void {
  const { project, engine, services, isDeployed } = conversion;
  if (isDeployed || !engine?.containers.length) return;
  if (service.containers.length === 0 && services.includes(service) && countOf(service.compose) > 0)
    service.requireDecision(
      "service: has no container under Compose, but the stack would run it all the time. If you only run it by hand, give it `profiles: [manual]` and import again.",
    );
  const names = service.containers.flatMap((container) => [
    ...changedVariables(service.compose, container),
    ...changedKeys(service, container),
    ...changedMounts(project, service.compose, container),
  ]);
  if (names.length === 0) return;
  service.requireDecision(
    `container: differs from the stack in ${[...new Set(names)].join(", ")}. If the container is right, set the variables that Compose had, or undo your edit, and import again.`,
  );
}

function changedVariables(
  { environment = {} }: ComposeService,
  { inspected, image }: ServiceContainer,
): string[] {
  const actual = inspected.Config.Env ?? [];
  const resolved = Object.entries(environment).flatMap(([name, value]) =>
    value === null ? [] : `${name}=${value}`,
  );
  // Without the image, its variables cannot be told from those that the file has lost.
  const known = [...resolved, ...(image?.variables ?? actual)];
  return [
    ...resolved.filter((variable) => !actual.includes(variable)),
    ...actual.filter((variable) => variable.includes("=") && !known.includes(variable)),
  ].map((variable) => variable.split("=")[0]!);
}

function changedKeys(
  { compose, build }: Service,
  { imageName, inspected: { Config } }: ServiceContainer,
): string[] {
  const pairs = {
    image: [build ? undefined : normalizeImage(compose.image!), imageName],
    entrypoint: [compose.entrypoint, Config.Entrypoint],
    command: [compose.command, Config.Cmd],
    user: [compose.user, Config.User],
  };
  return Object.entries(pairs)
    .filter(([, [resolved, actual]]) => resolved?.length && !isDeepStrictEqual(resolved, actual))
    .map(([key]) => `its ${key}`);
}

function changedMounts(
  project: ComposeProject,
  { volumes = [] }: ComposeService,
  { inspected: { Mounts } }: ServiceContainer,
): string[] {
  const real = (path: string) => realPath(path) ?? path.replace(/\/$/, "");
  return volumes
    .filter(({ type, source, target }) => {
      if (source === undefined) return false;
      const actual = Mounts.find(({ Destination }) => isSameFolder(Destination, target));
      if (type === "volume") return actual?.Name !== volumeNameOf(project, source);
      // Docker Desktop puts a folder of its own in front.
      return type === "bind" && !real(actual?.Source ?? "?").endsWith(real(source));
    })
    .map(({ target }) => `the mount at ${target}`);
}
