/** Asks the Docker engine for what a Compose file does not say. Nothing is pulled or started. */
import { ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { findOrigin } from "../../docker/images/currentImage.ts";
import { findImage, isImageName } from "../../docker/images/pull.ts";
import { listContainers, listVolumes } from "../../docker/inventory.ts";
import { type ComposeContainer, composeLabel, inspectProject } from "./containers.ts";
import { readDockerfile } from "./dockerfile.ts";
import { type ImageFacts, imageNameOf, normalizeImage } from "./images.ts";
import type { ComposeProject } from "./model.ts";

export interface EngineFacts {
  /** The images that the engine has, by their normalized names. */
  readonly images: ReadonlyMap<string, ImageFacts>;
  readonly volumes: ReadonlyMap<string, { readonly isCustom?: boolean }>;
  /** The containers of the project's services, in the order of their numbers. */
  readonly containers: readonly ServiceContainer[];
  readonly allContainers: readonly FoundContainer[];
}

export interface ServiceContainer extends ComposeContainer {
  /** Normalized. The name may stand for another image by now. */
  readonly imageName: string;
  /** Undefined if the engine no longer has it. */
  readonly image: ImageFacts | undefined;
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
  const names = Object.entries(project.services ?? {}).flatMap(([service, { build }]) => [
    imageNameOf(project, service),
    normalizeImage((build && readDockerfile(build)?.base) ?? ""),
  ]);
  const images = new Map<string, ImageFacts>();
  for (const name of new Set(names.filter(isImageName))) {
    const image = await readImage(engine, name, name);
    if (image !== undefined) images.set(name, image);
  }
  const containers = (await inspectProject(engine, project.name))
    .filter((found) => composeLabel(found, "oneoff") !== "True")
    .sort((a, b) => +composeLabel(a, "container-number") - +composeLabel(b, "container-number"))
    .map(async (found): Promise<ServiceContainer> => {
      const { inspected } = found;
      const imageName = normalizeImage(inspected.Config.Image);
      const image = await readImage(engine, inspected.Image, imageName);
      return { ...found, imageName, image };
    });
  return {
    images,
    volumes: new Map(volumes.map((volume) => [volume.name, volume])),
    containers: await Promise.all(containers),
    allContainers: await listContainers(engine, {}),
  };
}

async function readImage(
  engine: Engine,
  reference: string,
  name: string,
): Promise<ImageFacts | undefined> {
  const image = await findImage(engine, reference).catch(ignoreEngineError);
  if (image === undefined) return undefined;
  const { Entrypoint, Cmd, Env, User, Volumes, ExposedPorts } = image.Config;
  return {
    id: image.Id,
    names: image.RepoTags ?? [],
    digest: (await findOrigin(engine, image, name)).digest,
    entrypoint: Entrypoint ?? [],
    command: Cmd ?? [],
    ports: Object.keys(ExposedPorts ?? {}),
    volumes: Object.keys(Volumes ?? {}),
    variables: Env ?? [],
    user: User ?? "",
    hasHealthCheck: (image.Config.Healthcheck?.Test?.[0] ?? "NONE") !== "NONE",
  };
}
