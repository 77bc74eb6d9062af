/** Resolves the image that a tag currently points to. A push to the registry or a local build can move a tag. */
import { isDeepStrictEqual } from "node:util";
import { CommandError } from "../../host/run.ts";
import type { RegistryLogin } from "./logins.ts";
import {
  digestsOf,
  type EngineImage,
  findImage,
  hasUnknownOrigin,
  pullWithClient,
  repositoryOf,
  ignoreEngineError,
} from "./pull.ts";
import { registryDigest } from "./registry.ts";

export interface CurrentImage {
  /** The digest in the registry, or the ID of an image that only the engine has. */
  readonly id: string;
  /** Whether the engine lacked the image, so that the cluster pulls it. */
  readonly isPulled: boolean;
  /** Undefined while only the registry has the image. */
  readonly onEngine?: EngineImage | undefined;
}

/**
 * Undefined if the engine does not have an image of that name yet.
 *
 * @param mayPull whether to pull the registry's current image. Otherwise only its digest is looked up.
 * @param login default: the docker client's.
 */
export async function currentImage(
  image: string,
  mayPull: boolean,
  login?: RegistryLogin,
): Promise<CurrentImage | undefined> {
  const localImage = await findImage(image).catch(ignoreEngineError);
  if (localImage === undefined) return undefined;
  // Never pull over a local image: the registry may have an unrelated image with the same name.
  if (!(await isFromRegistry(localImage, image, login))) {
    return { id: localImage.Id, isPulled: false, onEngine: localImage };
  }
  const localDigests = digestsOf(localImage, image);
  const digest = mayPull ? await pullDigest(image, login) : await registryDigest(image, login);
  if (digest === undefined || localDigests.includes(digest)) {
    const onEngine = mayPull ? await findImage(image) : localImage;
    return { id: digest ?? localDigests[0]!, isPulled: false, onEngine };
  }
  return { id: digest, isPulled: true, onEngine: mayPull ? await findImage(image) : undefined };
}

async function isFromRegistry(localImage: EngineImage, image: string, login?: RegistryLogin) {
  const [digest] = digestsOf(localImage, image);
  if (digest === undefined) return false;
  if (!hasUnknownOrigin(localImage)) return true;
  return (await registryDigest(`${repositoryOf(image)}@${digest}`, login)) !== undefined;
}

/** Undefined if the pull fails: the registry may be unreachable, and the engine already has an image. */
async function pullDigest(image: string, login?: RegistryLogin): Promise<string | undefined> {
  try {
    return await pullWithClient(image, login);
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

/**
 * Whether an image is the same as the one with an ID. A tag also moves when only another platform's image in its index
 * changes, and containerd's image store takes the digest of the index as the ID.
 */
export async function isSameImage(image: EngineImage | undefined, id: string): Promise<boolean> {
  if (image === undefined) return false;
  if (image.Id === id) return true;
  const other = await findImage(id).catch(ignoreEngineError);
  const content = ({ Created, Config, RootFS }: EngineImage) => [Created, Config, RootFS];
  return other !== undefined && isDeepStrictEqual(content(image), content(other));
}
