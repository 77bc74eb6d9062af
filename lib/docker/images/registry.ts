import { engine, EngineError } from "../api.ts";
import { authHeader, type RegistryLogin } from "./logins.ts";

/** Milliseconds that a registry may take to name a digest. */
const registryTimeout = 5000;

/**
 * Has the engine ask an image's registry for its digest, without pulling it.
 *
 * @param login default: the docker client's.
 * @returns undefined if the registry does not have the image, refuses the login or cannot be reached.
 */
export async function registryDigest(
  image: string,
  login?: RegistryLogin,
): Promise<string | undefined> {
  const headers = await authHeader(image, login);
  const path = `/distribution/${image}/json`;
  try {
    const found = await engine({ method: "GET", path, headers, timeout: registryTimeout });
    return (found as { readonly Descriptor: { readonly digest: string } }).Descriptor.digest;
  } catch (error) {
    if (error instanceof EngineError) return undefined;
    throw error;
  }
}
