import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { engineIfThere } from "../containers/lifecycle.ts";
import { engine, EngineError } from "../engine/api.ts";
import { currentEnvironment } from "../engine/scope.ts";
import { CommandError, docker } from "../host/run.ts";

export interface ImagePullInput {
  /** Its name with the tag or the digest. */
  readonly image: string;
  /** The setting that names it, for messages. */
  readonly setting: string;
}

export interface EngineImage {
  readonly Id: string;
  readonly RepoDigests: readonly string[] | null;
  readonly RepoTags: readonly string[] | null;
  /**
   * Where it comes from. Engines with containerd's image store say it since version 1.53 of the API, but not of images that were
   * loaded or committed.
   */
  readonly Identity?: { readonly Pull?: readonly { readonly Repository: string }[] };
  readonly Config: {
    readonly Entrypoint: readonly string[] | null;
    readonly Cmd: readonly string[] | null;
    readonly Env?: readonly string[] | null;
    readonly Volumes: object | null;
    readonly Labels: Readonly<Record<string, string>> | null;
  };
}

/** Undefined if the engine does not have the image, which may be so although a container was made from it. */
export async function findImage(reference: string): Promise<EngineImage | undefined> {
  const path = `/images/${reference}/json`;
  return (await engineIfThere({ method: "GET", path })) as EngineImage | undefined;
}

/** Milliseconds. A large image on a slow line takes minutes. */
const pullTimeout = 1_800_000;

/**
 * Pulls an image, unless the engine has it. The docker client does that, since Pulumi's provider knows neither the
 * user's logins nor his credential helpers.
 *
 * @param login default: the docker client's.
 * @returns whether it was pulled.
 */
export async function pullImage(
  { image, setting }: ImagePullInput,
  login?: RegistryLogin,
): Promise<boolean> {
  if ((await findImage(image)) !== undefined) return false;
  try {
    await pullByClient(image, login);
    return true;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    throw new Error(
      `${setting} is ${image}, but the engine does not have this image, and it cannot be pulled: ` +
        `${error.stderr.trim() || error.message}. If its registry wants a login, run \`docker login\` first.`,
      { cause: error },
    );
  }
}

/** Gets what the registry has now. */
async function pullByClient(image: string, login?: RegistryLogin): Promise<void> {
  await withLogin(login, (options) =>
    docker([...options, "pull", "--quiet", image], pullTimeout, currentEnvironment()),
  );
}

// What a tag names at the moment: it can move, by a push to its registry or a new build on the engine.

/** Milliseconds that a registry may take to name the digest of a tag. */
const patience = 5000;

export interface CurrentImage {
  /** The digest in the registry, or the ID of an image that only the engine has. */
  readonly id: string;
  /** Whether the engine did not have it, so that the cluster pulls it. */
  readonly isPulled: boolean;
}

/**
 * Looks what a tag names at the moment. Undefined if the engine does not have an image of that name yet.
 *
 * @param isPulled whether the engine gets the image that the registry has now. Otherwise the registry is only asked.
 * @param login default: the docker client's.
 */
export async function currentImage(
  image: string,
  isPulled: boolean,
  login?: RegistryLogin,
): Promise<CurrentImage | undefined> {
  const found = await findImage(image).catch(unknownIfRefused);
  if (found === undefined) return undefined;
  const digest = digestOf(found, image);
  // An image that did not come from a registry stays as it is: somebody else may have one of that name there.
  if (digest === undefined) return { id: found.Id, isPulled: false };
  const changed = (id = digest) => ({ id, isPulled: id !== digest });
  if (!isPulled) {
    const path = `/distribution/${image}/json`;
    const asked = engine({ method: "GET", path, timeout: patience }).catch(unknownIfRefused);
    const there = (await asked) as { readonly Descriptor: { readonly digest: string } } | undefined;
    return changed(there?.Descriptor.digest);
  }
  try {
    await pullByClient(image, login);
  } catch (error) {
    // The registry may be out of reach, and the engine has an image.
    if (!(error instanceof CommandError)) throw error;
    return changed();
  }
  const pulled = await findImage(image).catch(unknownIfRefused);
  return pulled && changed(digestOf(pulled, image));
}

/**
 * What registries call an image, as `repository@digest`. Containerd's image store lists a digest for every name that an image
 * has, also if no registry knows it.
 */
export function registryDigests({
  RepoDigests,
  Identity,
}: Pick<EngineImage, "RepoDigests" | "Identity">): readonly string[] {
  const digests = RepoDigests ?? [];
  if (Identity === undefined) return digests;
  const repositories = (Identity.Pull ?? []).map(({ Repository }) => repositoryOf(Repository));
  return digests.filter((one) => repositories.includes(one.split("@")[0]!));
}

/** The digest of an image in the repository of its name. */
export function digestOf(
  found: Parameters<typeof registryDigests>[0],
  image: string,
): string | undefined {
  return registryDigests(found)
    .map((one) => one.split("@") as [string, string])
    .find(([name]) => name === repositoryOf(image))?.[1];
}

export function repositoryOf(image: string): string {
  return nameOnEngine(image).replace(/:[^:/]*$/, "");
}

/** How the engine calls an image: always with a tag, and without what all names of Docker Hub have in common. */
export function nameOnEngine(image: string): string {
  const name = image.replace(/^(index\.)?docker\.io\/(library\/)?/, "").replace(/^library\//, "");
  return /:[^:/]*$/.test(name) ? name : `${name}:latest`;
}

/** For what an engine or a registry cannot say, as in a preview without an engine. */
export function unknownIfRefused(error: unknown): undefined {
  if (!(error instanceof EngineError)) throw error;
}

// Logins to registries that the program gives to its provider, of which the docker client knows nothing.

export interface RegistryLogin {
  /** The registry's host with its port, also as a URL. */
  readonly address: string;
  readonly username: string;
  /** A secret. */
  readonly password: string;
}

/** The variable with the login that a program uses, as JSON. */
export const loginVariable = "SERF_REGISTRY_LOGIN";

/** How the docker client calls Docker Hub, whose images have no host in their names. */
const dockerHub = "https://index.docker.io/v1/";

/** The key of a registry in the settings of the docker client. */
function keyOf(address: string): string {
  const host = address.replace(/^https?:\/\//, "").replace(/\/.*$/, "");
  return /^(.+\.)?docker\.io$/.test(host) ? dockerHub : host;
}

export function loginFor<Login extends Pick<RegistryLogin, "address">>(
  image: string,
  logins: readonly Login[],
): Login | undefined {
  const [first = "", ...path] = image.split("/");
  const hasHost = path.length > 0 && /[.:]|^localhost$/.test(first);
  const registry = keyOf(hasHost ? first : "docker.io");
  return logins.find(({ address }) => keyOf(address) === registry);
}

/**
 * Does something with the docker client's options for a login.
 *
 * @param login default: the client's own logins.
 */
export async function withLogin<T>(
  login: RegistryLogin | undefined,
  work: (options: readonly string[]) => Promise<T>,
): Promise<T> {
  if (login === undefined) return await work([]);
  // Only this user can read it.
  const folder = mkdtempSync(join(tmpdir(), "serf-login-"));
  try {
    const { address, username, password } = login;
    const auth = Buffer.from(`${username}:${password}`).toString("base64");
    const settings = JSON.stringify({ auths: { [keyOf(address)]: { auth } } });
    writeFileSync(join(folder, "config.json"), settings, { mode: 0o600 });
    return await work(["--config", folder]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
