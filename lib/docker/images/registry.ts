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

/** The registry from which the nodes of a Swarm pull the image, by a configuration that the rules have accepted. */
export function registryOf(settings: {
  readonly registry: string | undefined;
  readonly registryUser: string | undefined;
  readonly registryPassword: string | undefined;
  readonly registryInsecure: boolean;
}) {
  const repository = settings.registry ?? "";
  return {
    /** For example `registry.example:5000/team/serf`. */
    repository,
    user: settings.registryUser,
    /** A secret. */
    password: settings.registryPassword,
    /** Its host with the port; with `http://` before it if it has no TLS. */
    address: `${settings.registryInsecure ? "http://" : ""}${repository.split("/")[0]!}`,
  };
}

export type Registry = Readonly<ReturnType<typeof registryOf>>;

export function inRegistry({ repository }: Registry, image: string): string {
  return `${repository}:${image.slice(image.lastIndexOf(":") + 1)}`;
}

/** Whether a text is a repository with its registry's host and without a tag. */
export function isRepository(text: string): boolean {
  const host = /^(localhost|[a-z0-9-]+(\.[a-z0-9-]+)+)(:\d+)?$|^[a-z0-9-]+:\d+$/;
  const [address = "", ...path] = text.split("/");
  const isPart = (part: string) => /^[a-z0-9]+([._-]+[a-z0-9]+)*$/.test(part);
  return host.test(address) && path.length > 0 && path.every(isPart);
}
