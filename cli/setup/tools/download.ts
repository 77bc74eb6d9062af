import { hash } from "node:crypto";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { UserError } from "../../../lib/system/errors.ts";
import { retry } from "../../../lib/system/poll.ts";
import { run } from "../../../lib/system/run.ts";
import { installExecutables } from "./cache.ts";
import { during } from "./progress.ts";
import { versions } from "./versions.ts";

/** The server does not respond or does not have the file. The caller may have a fallback. */
export class Unreachable extends Error {
  override readonly name = "Unreachable";
}

/**
 * In milliseconds: the timeouts until the first attempt's response starts and between two chunks, and the pause after
 * the first attempt. Each later attempt waits longer.
 */
const defaultTimeouts = { answer: 5_000, silence: 20_000, pause: 1_000 };

/** A failure that another attempt may not have. */
class TransientFailure extends Error {}

/** The server has begun to send the file, and so is no reason for a fallback. */
class BrokenOff extends TransientFailure {}

export async function fetchText(url: string, timeouts = defaultTimeouts): Promise<string> {
  return (await fetchContent(url, timeouts)).toString();
}

/** Downloads a file as {@link fetchContent} does, and verifies it by SHA-256 or SHA-1, depending on the checksum's length. */
export async function download(
  url: string,
  file: string,
  checksum: string,
  timeouts = defaultTimeouts,
): Promise<void> {
  const content = await fetchContent(url, timeouts);
  const algorithm = checksum.length === 40 ? "SHA-1" : "SHA-256";
  const actual = hash(algorithm, content);
  if (actual !== checksum) {
    throw new UserError(
      `${url} has the ${algorithm} checksum ${actual}, expected ${checksum}. It was not used. ` +
        "A proxy may have changed it; try again from another network.",
    );
  }
  await writeFile(file, content);
}

/**
 * Finds the checksum of a file in a list with lines `CHECKSUM  NAME`. Pulumi publishes SHA-256 for its command
 * line, and SHA-1 with names `./NAME` for its plugins (publish.yml in pulumi/pulumi-docker).
 */
export function checksumIn(list: string, url: string): string {
  const name = basename(new URL(url).pathname);
  const lines = list.matchAll(/^([0-9a-f]{64}|[0-9a-f]{40}) +\*?(?:\.\/)?(\S+)\s*$/gim);
  const [, sum] = [...lines].find(([, , file]) => file === name) ?? [];
  if (sum !== undefined) return sum.toLowerCase();
  throw new UserError(`The list of checksums for ${url} does not have ${name}.`);
}

/**
 * Makes three attempts if the server is slow or overloaded, or if the transfer breaks off.
 *
 * @throws Unreachable if the server does not answer or does not have the file.
 * @throws UserError if the transfer breaks off, or the certificate is not trusted. A fallback would only hide that.
 */
async function fetchContent(url: string, timeouts: typeof defaultTimeouts): Promise<Buffer> {
  let attempt = 0;
  const start = () => request(url, timeouts.answer * 2 ** attempt++, timeouts.silence);
  try {
    return await retry(start, {
      isTransient: (error) =>
        error instanceof TransientFailure || transientCodes.includes(codeOf(error)),
      attempts: 3,
      interval: (attempt) => attempt * timeouts.pause,
    });
  } catch (error) {
    if (error instanceof BrokenOff)
      throw new UserError(
        `The download of ${url} broke off (${error.message}). Run the command again.`,
      );
    if (/CERT|UNABLE_TO_VERIFY/.test(codeOf(error))) {
      throw new UserError(
        `The certificate of ${new URL(url).host} is not trusted (${reasonOf(error)}). If your network inspects TLS, set ` +
          "NODE_EXTRA_CA_CERTS to the file with its certificate authority, and run this command again.",
        { cause: error },
      );
    }
    const attempts = attempt > 1 ? `, after ${attempt} attempts` : "";
    throw new Unreachable(`${url}: ${reasonOf(error)}${attempts}`, { cause: error });
  }
}

/** A connection that was cut. One that is refused, or a name that is unknown, means that there is no way. */
const transientCodes = ["ECONNRESET", "UND_ERR_SOCKET", "UND_ERR_CONNECT_TIMEOUT", "ETIMEDOUT"];

async function request(url: string, answer: number, silence: number) {
  const transfer = new AbortController();
  const abortAfter = (milliseconds: number) =>
    setTimeout(() => {
      transfer.abort(new TransientFailure(`no answer for ${milliseconds / 1000} s`));
    }, milliseconds);
  const timer = abortAfter(answer);
  const response = fetch(url, { signal: transfer.signal });
  const { ok, status, body } = await response.finally(() => clearTimeout(timer));
  if (ok) return await readBody(body!, abortAfter(silence));
  await body?.cancel();
  const isTransient = status >= 500 || status === 408 || status === 429;
  throw new (isTransient ? TransientFailure : Error)(`the server answers ${status}`);
}

/** The code of the error that `fetch` has wrapped; empty if there is none. */
function codeOf(error: unknown): string {
  const { code } = ((error as Error).cause ?? {}) as { readonly code?: unknown };
  return typeof code === "string" ? code : "";
}

/** @param timer restarts with each chunk. */
async function readBody(body: ReadableStream<Uint8Array>, timer: NodeJS.Timeout): Promise<Buffer> {
  const chunks = [];
  try {
    for await (const chunk of body) {
      timer.refresh();
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  } catch (error) {
    throw new BrokenOff(reasonOf(error));
  } finally {
    clearTimeout(timer);
  }
}

/** `fetch` wraps the reason, such as a refused connection, in an error that only says "fetch failed". */
function reasonOf(error: unknown): string {
  const { message, cause } = error as Error;
  if (message !== "fetch failed" || !(cause instanceof Error)) return message;
  return cause.message || String(cause);
}

interface Release {
  /** The URL of the archive. */
  readonly archive: string;
  /** The URL of the checksum list published with the archive. */
  readonly checksums: string;
}

const home = "https://github.com/pulumi";

export function pulumiRelease(version: string, platform: string, arch: string): Release {
  return {
    archive: `https://get.pulumi.com/releases/sdk/pulumi-v${version}-${platform}-${arch}.tar.gz`,
    checksums: `${home}/pulumi/releases/download/v${version}/pulumi-${version}-checksums.txt`,
  };
}

export function pinnedReleases(platform: string, arch: string): Release[] {
  const { pulumi, plugins } = versions;
  const pluginArch = arch === "x64" ? "amd64" : arch;
  return [
    pulumiRelease(pulumi, platform, arch),
    ...Object.entries(plugins).map(([name, version]) => {
      const folder = `${home}/pulumi-${name}/releases/download/v${version}`;
      return {
        archive: `${folder}/pulumi-resource-${name}-v${version}-${platform}-${pluginArch}.tar.gz`,
        checksums: `${folder}/pulumi-${name}_${version}_checksums.txt`,
      };
    }),
  ];
}

/** Downloads and verifies releases into a tool folder. Throws the same errors as {@link download}. */
export async function downloadTools(
  folder: string,
  releases: readonly Release[],
  signal: AbortSignal,
  timeouts = defaultTimeouts,
): Promise<void> {
  // Fetch the checksum lists first: they are small and show within seconds whether the servers are reachable.
  const lists = await Promise.all(releases.map(({ checksums }) => fetchText(checksums, timeouts)));
  const unpacked = join(folder, "unpacked");
  await mkdir(unpacked);
  for (const [index, { archive }] of releases.entries()) {
    signal.throwIfAborted();
    const name = basename(new URL(archive).pathname);
    await during(`downloading ${name}`, async () => {
      const file = join(folder, name);
      await download(archive, file, checksumIn(lists[index]!, archive), timeouts);
      await run("tar", ["-xzf", file, "-C", unpacked], { timeout: 120_000 });
      await rm(file);
    });
  }
  await installExecutables(folder, unpacked);
}
