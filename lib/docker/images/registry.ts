import { EngineError } from "../api.ts";
import type { Engine } from "../engine.ts";
import { authHeader, type RegistryLogin } from "./logins.ts";
import { type RegistryFailure, registryFailure } from "./registryFailure.ts";

/** The digest of an image, or why it is not known. */
export interface RegistryAnswer {
  readonly digest?: string | undefined;
  readonly failure?: RegistryFailure;
}

/** Timeout of a digest lookup in milliseconds. */
const registryTimeout = 5000;

/**
 * Has the engine ask an image's registry for its digest, without pulling it.
 *
 * @param login default: the docker client's.
 */
export async function queryRegistry(
  engine: Engine,
  image: string,
  login?: RegistryLogin,
): Promise<RegistryAnswer> {
  const headers = await authHeader(image, login);
  const request = { method: "GET", path: `/distribution/${image}/json`, headers } as const;
  try {
    const response = await engine.client.request({ ...request, timeout: registryTimeout });
    const { Descriptor } = response as { readonly Descriptor: { readonly digest: string } };
    return { digest: Descriptor.digest };
  } catch (error) {
    if (error instanceof EngineError) return { failure: registryFailure(error.reason) };
    throw error;
  }
}

/** The registry from which the nodes of a Swarm pull the image, given validated settings. */
export function registryOf(settings: {
  readonly registry: string | undefined;
  readonly registryUser: string | undefined;
  readonly registryPassword: string | undefined;
  readonly registryInsecure: boolean;
}): Registry {
  const repository = settings.registry ?? "";
  return {
    repository,
    user: settings.registryUser,
    password: settings.registryPassword,
    address: `${settings.registryInsecure ? "http://" : ""}${repository.split("/")[0]!}`,
  };
}

export interface Registry {
  /** For example `registry.example:5000/team/serf`. */
  readonly repository: string;
  readonly user: string | undefined;
  /** A secret. */
  readonly password: string | undefined;
  /** The host and port, prefixed with `http://` if the registry has no TLS. */
  readonly address: string;
}

export function registryImageName({ repository }: Registry, image: string): string {
  return `${repository}:${image.slice(image.lastIndexOf(":") + 1)}`;
}

/** Whether a string is a repository with its registry's host and without a tag. */
export function isRepository(text: string): boolean {
  const host = /^(localhost|[a-z0-9-]+(\.[a-z0-9-]+)+)(:\d+)?$|^[a-z0-9-]+:\d+$/;
  const [address = "", ...path] = text.split("/");
  const isPart = (part: string) => /^[a-z0-9]+([._-]+[a-z0-9]+)*$/.test(part);
  return host.test(address) && path.length > 0 && path.every(isPart);
}
