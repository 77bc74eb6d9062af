/** Asks the Docker engine for what a Compose file does not say. Nothing is pulled or started. */
import type { Engine } from "../../docker/engine.ts";
import type { InspectedContainer } from "../../docker/found.ts";
import { findOrigin } from "../../docker/images/currentImage.ts";
import { findImage, ignoreEngineError } from "../../docker/images/pull.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { composeLabel, filesOf, inspectProject } from "./containers.ts";
import { readDockerfile } from "./dockerfile.ts";
import { type ImageFacts, imageNameOf, normalizeImage } from "./images.ts";
import type { ComposeProject } from "./model.ts";

export interface EngineFacts {
  /** The images that the engine has, by their normalized names. */
  readonly images: ReadonlyMap<string, ImageFacts>;
  readonly volumes: ReadonlySet<string>;
  /** The containers of the project's services, in the order of their numbers. */
  readonly containers: readonly ServiceContainer[];
}

export interface ServiceContainer {
  readonly name: string;
  readonly service: string;
  /** The Compose files from which it was created. */
  readonly files: readonly string[];
  /** The names of its volumes, by folder. */
  readonly volumes: Readonly<Record<string, string>>;
  /** Normalized. The name may stand for another image by now. */
  readonly imageName: string;
  /** Undefined if the engine no longer has it. */
  readonly image: ImageFacts | undefined;
  readonly inspected: InspectedContainer;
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
  const names = Object.entries(project.services ?? {}).flatMap(([service, { build }]) => [
    imageNameOf(project, service),
    normalizeImage((build && readDockerfile(build)?.base) ?? ""),
  ]);
  const images = new Map<string, ImageFacts>();
  // A name becomes part of the request's path.
  for (const name of new Set(names.filter((name) => /^[a-z0-9]([\w/:@-]|\.(?!\.))*$/.test(name)))) {
    const image = await readImage(engine, name, name);
    if (image !== undefined) images.set(name, image);
  }
  const containers = (await inspectProject(engine, project.name))
    .filter((found) => composeLabel(found, "oneoff") !== "True")
    .sort((a, b) => +composeLabel(a, "container-number") - +composeLabel(b, "container-number"))
    .map(async (found): Promise<ServiceContainer> => {
      const { name, volumes = {}, inspected } = found;
      const imageName = normalizeImage(inspected.Config.Image);
      const image = await readImage(engine, inspected.Image, imageName);
      const service = composeLabel(found, "service");
      return { name, service, files: filesOf(found), volumes, imageName, image, inspected };
    });
  return {
    images,
    volumes: new Set(volumes.map(({ name }) => name)),
    containers: await Promise.all(containers),
  };
}

async function readImage(
  engine: Engine,
  reference: string,
  name: string,
): Promise<ImageFacts | undefined> {
  const image = await findImage(engine, reference).catch(ignoreEngineError);
  if (image === undefined) return undefined;
  const { Entrypoint, Cmd, Env, User, Volumes } = image.Config;
  const { ExposedPorts } = image.Config as MoreConfig;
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
