import { CommandError } from "../../system/run.ts";
import { type Engine, runDocker } from "../engine.ts";
import { requestIfExists } from "../requests.ts";
import { type RegistryLogin, withLogin } from "./logins.ts";

export interface ImagePullInput {
  /** The image name with a tag or digest. */
  readonly image: string;
  /** The setting that names the image, for messages. */
  readonly setting: string;
}

export interface EngineImage {
  readonly Id: string;
  readonly RepoDigests: readonly string[] | null;
  readonly RepoTags: readonly string[] | null;
  /** Only set by containerd's image store. */
  readonly Descriptor?: object;
  /** The image's origin. Reported by engines with containerd's image store since API version 1.53. */
  readonly Identity?: { readonly Pull?: readonly { readonly Repository: string }[] };
  /** For example `arm64`. */
  readonly Architecture?: string;
  /** For example `v7`, for `arm`. */
  readonly Variant?: string;
  readonly Created?: string;
  readonly RootFS?: object;
  /** Since version 1.52 of the API, fields without a value are left out. */
  readonly Config: {
    readonly Entrypoint?: readonly string[] | null;
    readonly Cmd?: readonly string[] | null;
    readonly User?: string;
    readonly ExposedPorts?: object | null;
    readonly WorkingDir?: string;
    readonly StopSignal?: string;
    readonly Shell?: readonly string[] | null;
    /** Durations are in nanoseconds. */
    readonly Healthcheck?: {
      readonly Test?: readonly string[] | null;
      readonly Interval?: number;
      readonly Timeout?: number;
      readonly Retries?: number;
    } | null;
    readonly OnBuild?: readonly string[] | null;
    readonly Env?: readonly string[] | null;
    readonly Volumes?: object | null;
    readonly Labels?: Readonly<Record<string, string>> | null;
  };
}

const identityApi = 53;

/** Undefined if the engine does not have the image, which can happen even if a container was created from it. */
export async function findImage(
  engine: Engine,
  reference: string,
): Promise<EngineImage | undefined> {
  const path = `/images/${reference}/json`;
  const inspected = (await requestIfExists(engine, { method: "GET", path })) as
    EngineImage | undefined;
  // The engine leaves an empty identity out, as for an image that was loaded or committed.
  const hasEmptyIdentity =
    inspected && hasUnknownOrigin(inspected) && (await engine.client.apiVersion()) >= identityApi;
  return hasEmptyIdentity ? { ...inspected, Identity: {} } : inspected;
}

/** Milliseconds. A large image on a slow connection takes minutes. */
const pullTimeout = 1_800_000;

/**
 * Pulls an image, unless the engine has it. Uses the docker client, because Pulumi's provider supports neither the
 * user's logins nor credential helpers.
 *
 * @param login default: the docker client's.
 * @returns whether it was pulled.
 */
export async function pullImage(
  engine: Engine,
  { image, setting }: ImagePullInput,
  login?: RegistryLogin,
): Promise<boolean> {
  if ((await findImage(engine, image)) !== undefined) return false;
  try {
    await pullWithClient(engine, image, login);
    return true;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const reason = error.stderr.trim() || error.message;
    const [, platform] = /no matching manifest for (\S+)/.exec(reason) ?? [];
    const absence = platform === undefined && absenceOf(image, reason);
    if (absence) {
      const message = `${setting} is ${image}, but the engine does not have this image, and ${absence}. Check its name and its tag.`;
      throw new NoSuchImage(message, { cause: error });
    }
    const problem =
      platform === undefined
        ? `the engine does not have this image, and it cannot be pulled: ${reason}. If its registry wants a login, run \`docker login\` first`
        : `it has no variant for the Docker engine's architecture, ${platform}; use another image, or, if the engine has an ` +
          "emulator, pull a variant with `docker pull --platform` first";
    throw new Error(`${setting} is ${image}, but ${problem}.`, { cause: error });
  }
}

/** No login would help. */
export class NoSuchImage extends Error {}

/** The end of a sentence that says that an image does not exist; undefined if it may. */
function absenceOf(image: string, reason: string): string | undefined {
  if (/manifest unknown|: not found|invalid reference format/.test(reason))
    return `it cannot be pulled: ${reason}`;
  // Docker says this of private repositories too, and goes on to advise a login.
  const isDenied = /pull access denied.*repository does not exist/.test(reason);
  return isDenied && !mayBePrivate(image) ? "Docker Hub has no such repository" : undefined;
}

/** Docker Hub's names without a slash are all public. An image's ID only looks like one. */
export function mayBePrivate(image: string): boolean {
  return repositoryOf(image).includes("/") || image.startsWith("sha256:");
}

/**
 * Pulls the registry's current version of an image.
 *
 * @returns the pulled digest. The engine may list several for one image, and does not say which is the latest.
 */
export async function pullWithClient(
  engine: Engine,
  image: string,
  login?: RegistryLogin,
): Promise<string | undefined> {
  const output = await withLogin(login, (options) =>
    runDocker(engine, [...options, "pull", image], pullTimeout),
  );
  return /^Digest: (\S+)$/m.exec(output)?.[1];
}

/** Whether the image's digests may be unknown to any registry; see {@link EngineImage.Identity}. */
export function hasUnknownOrigin({ Descriptor, Identity }: EngineImage): boolean {
  return Descriptor !== undefined && Identity === undefined;
}

/**
 * An image's registry references, as `repository@digest`. containerd's image store lists a digest for every name of an
 * image, even if no registry has it.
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
export function digestsOf(
  inspected: Parameters<typeof registryDigests>[0],
  image: string,
): string[] {
  return registryDigests(inspected)
    .map((reference) => reference.split("@") as [string, string])
    .flatMap(([name, digest]) => (name === repositoryOf(image) ? digest : []));
}

export function repositoryOf(image: string): string {
  return normalizeImageName(image).replace(/:[^:/]*$/, "");
}

/** The engine's form of an image name: always with a tag, and without Docker Hub's default prefix. */
export function normalizeImageName(image: string): string {
  const name = image.replace(/^(index\.)?docker\.io\/(library\/)?/, "").replace(/^library\//, "");
  return /:[^:/]*$/.test(name) ? name : `${name}:latest`;
}

/** Whether a string from a file can be an image's name, and so a part of a request's path. */
export function isImageName(text: string): boolean {
  return /^[a-z0-9]([\w/:@-]|\.(?!\.))*$/.test(text);
}
