/** What a tag names at the moment: it can move, by a push to its registry or a new build on the engine. */
import { isDeepStrictEqual } from "node:util";
import { CommandError } from "../../host/run.ts";
import type { RegistryLogin } from "./logins.ts";
import {
  digestsOf,
  type EngineImage,
  findImage,
  hasUnknownOrigin,
  pullByClient,
  repositoryOf,
  unknownIfRefused,
} from "./pull.ts";
import { registryDigest } from "./registry.ts";

export interface CurrentImage {
  /** The digest in the registry, or the ID of an image that only the engine has. */
  readonly id: string;
  /** Whether the engine did not have it, so that the cluster pulls it. */
  readonly isPulled: boolean;
  /** Undefined while only the registry has it. */
  readonly onEngine?: EngineImage | undefined;
}

/**
 * Undefined if the engine does not have an image of that name yet.
 *
 * @param mayPull whether the engine gets the image that the registry has now. Otherwise the registry is only asked.
 * @param login default: the docker client's.
 */
export async function currentImage(
  image: string,
  mayPull: boolean,
  login?: RegistryLogin,
): Promise<CurrentImage | undefined> {
  const found = await findImage(image).catch(unknownIfRefused);
  if (found === undefined) return undefined;
  // An image that did not come from a registry stays as it is: somebody else may have one of that name there.
  if (!(await isFromRegistry(found, image, login))) {
    return { id: found.Id, isPulled: false, onEngine: found };
  }
  const known = digestsOf(found, image);
  const digest = mayPull ? await pullDigest(image, login) : await registryDigest(image, login);
  if (digest === undefined || known.includes(digest)) {
    const onEngine = mayPull ? await findImage(image) : found;
    return { id: digest ?? known[0]!, isPulled: false, onEngine };
  }
  return { id: digest, isPulled: true, onEngine: mayPull ? await findImage(image) : undefined };
}

async function isFromRegistry(found: EngineImage, image: string, login?: RegistryLogin) {
  const [digest] = digestsOf(found, image);
  if (digest === undefined) return false;
  if (!hasUnknownOrigin(found)) return true;
  return (await registryDigest(`${repositoryOf(image)}@${digest}`, login)) !== undefined;
}

/** Undefined if the pull fails: the registry may be out of reach, and the engine has an image. */
async function pullDigest(image: string, login?: RegistryLogin): Promise<string | undefined> {
  try {
    return await pullByClient(image, login);
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

/**
 * Whether an image is the same as the one with an ID. A tag also moves when only another platform's image in its index changes,
 * and containerd's image store takes the digest of the index as the ID.
 */
export async function isSameImage(image: EngineImage | undefined, id: string): Promise<boolean> {
  if (image === undefined) return false;
  if (image.Id === id) return true;
  const other = await findImage(id).catch(unknownIfRefused);
  const content = ({ Created, Config, RootFS }: EngineImage) => [Created, Config, RootFS];
  return other !== undefined && isDeepStrictEqual(content(image), content(other));
}
