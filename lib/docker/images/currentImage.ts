/** Resolves the image that a tag currently points to. A push to the registry or a local build can move a tag. */
import { isDeepStrictEqual } from "node:util";
import { CommandError } from "../../system/run.ts";
import { ignoreEngineError } from "../api.ts";
import type { Engine } from "../engine.ts";
import type { RegistryLogin } from "./logins.ts";
import {
  digestsOf,
  type EngineImage,
  findImage,
  hasUnknownOrigin,
  mayBePrivate,
  pullWithClient,
  repositoryOf,
} from "./pull.ts";
import { queryRegistry, type RegistryAnswer } from "./registry.ts";
import { type RegistryFailure, registryFailure } from "./registryFailure.ts";

export interface CurrentImage {
  /** The digest in the registry, or the ID of an image that only the engine has. */
  readonly id: string;
  /** Whether the engine lacked the image, so that the cluster pulls it. */
  readonly isPulled: boolean;
  /** Undefined while only the registry has the image. */
  readonly onEngine?: EngineImage | undefined;
  /** Why this is the engine's image, although the registry may have a newer one. Default: it is not. */
  readonly failure?: RegistryFailure | undefined;
}

/**
 * Undefined if the engine does not have an image of that name yet.
 *
 * @param mayPull whether to pull the registry's current image. Otherwise only its digest is looked up.
 * @param login default: the docker client's.
 */
export async function currentImage(
  engine: Engine,
  image: string,
  mayPull: boolean,
  login?: RegistryLogin,
): Promise<CurrentImage | undefined> {
  const localImage = await findImage(engine, image).catch(ignoreEngineError);
  if (localImage === undefined) return undefined;
  const localDigests = digestsOf(localImage, image);
  const origin = await findOrigin(engine, localImage, image, login);
  // Never pull over a local image: the registry may have an unrelated image with the same name.
  if (origin.digest === undefined) {
    return { id: localImage.Id, isPulled: false, onEngine: localImage, failure: origin.failure };
  }
  const { digest, failure } = await (mayPull ? pullDigest : queryRegistry)(engine, image, login);
  const isPulled = digest !== undefined && !localDigests.includes(digest);
  const withoutPull = isPulled ? undefined : localImage;
  const onEngine = mayPull ? await findImage(engine, image) : withoutPull;
  return { id: digest ?? localDigests[0]!, isPulled, onEngine, failure };
}

/** The digest under which the registry has had an image of the engine; none if the image is local, or may be. */
export async function findOrigin(
  engine: Engine,
  localImage: EngineImage,
  image: string,
  login?: RegistryLogin,
): Promise<RegistryAnswer> {
  const [digest] = digestsOf(localImage, image);
  if (digest === undefined || !hasUnknownOrigin(localImage)) return { digest };
  const repository = repositoryOf(image);
  const { failure } = await queryRegistry(engine, `${repository}@${digest}`, login);
  if (failure === undefined) return { digest };
  if (failure.kind === "rate limited") return { failure };
  // Registries also refuse a repository that does not exist.
  const isLocal = /manifest unknown|not found/.test(failure.reason) || !mayBePrivate(image);
  return isLocal ? {} : { failure: { ...failure, kind: "unavailable" } };
}

async function pullDigest(
  engine: Engine,
  image: string,
  login?: RegistryLogin,
): Promise<RegistryAnswer> {
  try {
    return { digest: await pullWithClient(engine, image, login) };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const failure = registryFailure(error.stderr.trim() || error.message);
    // The client lists layers only after it has found an image that the engine lacks.
    const hasMoved = failure.kind === "unavailable" && error.stdout.includes("Pulling fs layer");
    return { failure: hasMoved ? { ...failure, kind: "download failed" } : failure };
  }
}

/**
 * Whether an image is the same as the one with an ID. A tag also moves when only another platform's image in its index
 * changes, and containerd's image store takes the digest of the index as the ID.
 */
export async function isSameImage(
  engine: Engine,
  image: EngineImage | undefined,
  id: string,
): Promise<boolean> {
  if (image === undefined) return false;
  if (image.Id === id) return true;
  const other = await findImage(engine, id).catch(ignoreEngineError);
  const content = ({ Created, Config, RootFS }: EngineImage) => [Created, Config, RootFS];
  return other !== undefined && isDeepStrictEqual(content(image), content(other));
}
