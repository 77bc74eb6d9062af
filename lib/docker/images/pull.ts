import { CommandError, docker } from "../../host/run.ts";
import { apiVersion, EngineError } from "../api.ts";
import { requestIfExists } from "../requests.ts";
import { currentEnvironment } from "../scope.ts";
import { type RegistryLogin, withLogin } from "./logins.ts";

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
  /** Only containerd's image store has it. */
  readonly Descriptor?: object;
  /** Where it comes from. Engines with containerd's image store say so since version 1.53 of the API. */
  readonly Identity?: { readonly Pull?: readonly { readonly Repository: string }[] };
  readonly Created?: string;
  readonly RootFS?: object;
  /** Since version 1.52 of the API, fields without a value are left out. */
  readonly Config: {
    readonly Entrypoint?: readonly string[] | null;
    readonly Cmd?: readonly string[] | null;
    readonly Env?: readonly string[] | null;
    readonly Volumes?: object | null;
    readonly Labels?: Readonly<Record<string, string>> | null;
  };
}

const identityApi = 53;

/** Undefined if the engine does not have the image, which may be so although a container was made from it. */
export async function findImage(reference: string): Promise<EngineImage | undefined> {
  const path = `/images/${reference}/json`;
  const found = (await requestIfExists({ method: "GET", path })) as EngineImage | undefined;
  // The engine leaves an empty identity out, as for an image that was loaded or committed.
  const isEmpty = found && hasUnknownOrigin(found) && (await apiVersion()) >= identityApi;
  return isEmpty ? { ...found, Identity: {} } : found;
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

/**
 * Gets what the registry has now.
 *
 * @returns its digest. The engine may list several for the same image, and does not say which is the latest.
 */
export async function pullByClient(
  image: string,
  login?: RegistryLogin,
): Promise<string | undefined> {
  const printed = await withLogin(login, (options) =>
    docker([...options, "pull", image], pullTimeout, currentEnvironment()),
  );
  return /^Digest: (\S+)$/m.exec(printed)?.[1];
}

/** Whether the engine lists a digest for an image whether a registry has it or not; see {@link EngineImage.Identity}. */
export function hasUnknownOrigin({ Descriptor, Identity }: EngineImage): boolean {
  return Descriptor !== undefined && Identity === undefined;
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
  // containerd records a registry's host without its port.
  const withoutPort = (name: string) => repositoryOf(name).replace(/^([^/]+):\d+\//, "$1/");
  const sources = (Identity.Pull ?? []).map(({ Repository }) => withoutPort(Repository));
  return digests.filter((reference) => sources.includes(withoutPort(reference.split("@")[0]!)));
}

/** The digests of an image in the repository of its name: one for each index in which it was pulled. */
export function digestsOf(found: Parameters<typeof registryDigests>[0], image: string): string[] {
  return registryDigests(found)
    .map((reference) => reference.split("@") as [string, string])
    .flatMap(([name, digest]) => (name === repositoryOf(image) ? digest : []));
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
