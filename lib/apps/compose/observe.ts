/** Asks the Docker engine for what a Compose file does not say. Nothing is pulled or started. */
import type { Engine } from "../../docker/engine.ts";
import { findImage, ignoreEngineError } from "../../docker/images/pull.ts";
import { findContainers, listVolumes } from "../../docker/inventory.ts";
import { readDockerfile } from "./dockerfile.ts";
import { type ImageFacts, imageNameOf, normalizeImage } from "./images.ts";
import type { ComposeProject } from "./model.ts";

export interface EngineFacts {
  /** The images that the engine has, by their normalized names. */
  readonly images: ReadonlyMap<string, ImageFacts>;
  readonly volumes: ReadonlySet<string>;
  /** The volumes of the containers that Compose has created: by container name, and then by folder. */
  readonly mounts: ReadonlyMap<string, Readonly<Record<string, string>>>;
}

/** The parts of an image's configuration that only the import reads. */
interface MoreConfig {
  readonly ExposedPorts?: object | null;
}

/** Undefined if the engine does not answer. */
export function observeEngine(
  engine: Engine,
  project: ComposeProject,
): Promise<EngineFacts | undefined> {
  return observe(engine, project).catch(ignoreEngineError);
}

async function observe(engine: Engine, project: ComposeProject): Promise<EngineFacts> {
  const volumes = await listVolumes(engine);
  const label = `com.docker.compose.project=${project.name}`;
  const containers = await findContainers(engine, { label: [label] });
  const names = Object.entries(project.services ?? {}).flatMap(([service, { build }]) => [
    imageNameOf(project, service),
    normalizeImage((build && readDockerfile(build)?.base) ?? ""),
  ]);
  const images = new Map<string, ImageFacts>();
  // A name becomes part of the request's path.
  for (const name of new Set(names.filter((name) => /^[a-z0-9]([\w/:@-]|\.(?!\.))*$/.test(name)))) {
    const image = await findImage(engine, name).catch(ignoreEngineError);
    if (image === undefined) continue;
    const { Entrypoint, Cmd, User, Volumes } = image.Config;
    const { ExposedPorts } = image.Config as MoreConfig;
    images.set(name, {
      entrypoint: Entrypoint ?? [],
      command: Cmd ?? [],
      ports: Object.keys(ExposedPorts ?? {}),
      volumes: Object.keys(Volumes ?? {}),
      user: User ?? "",
      hasHealthCheck: (image.Config.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE",
    });
  }
  return {
    images,
    volumes: new Set(volumes.map(({ name }) => name)),
    mounts: new Map(containers.map(({ name, volumes = {} }) => [name, volumes])),
  };
}
