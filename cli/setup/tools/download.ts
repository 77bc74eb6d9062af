import { hash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { readFile, rm, mkdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { UserError } from "../../../lib/system/errors.ts";
import { poll, retry } from "../../../lib/system/poll.ts";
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

const maxAttempts = 3;

/** A failure that another attempt may not have. */
class TransientFailure extends Error {}

export async function fetchText(url: string, timeouts = defaultTimeouts): Promise<string> {
  const chunks = await startDownload(url, timeouts);
  return await text(chunks).catch((error: unknown) => {
    throw new Unreachable(`${url}: ${reasonOf(error)}`, { cause: error });
  });
}

/**
 * Downloads a file and verifies it by SHA-256 or SHA-1, depending on the checksum's length.
 *
 * @throws Unreachable when the server does not answer or does not have the file.
 * @throws UserError when the transfer breaks off three times or the file is not the expected one.
 */
export async function download(
  url: string,
  file: string,
  checksum: string,
  timeouts = defaultTimeouts,
): Promise<void> {
  /** Returns the error with which the download has broken off. */
  const transfer = async () => {
    const chunks = await startDownload(url, timeouts);
    try {
      await pipeline(chunks, createWriteStream(file));
      return undefined;
    } catch (error) {
      await rm(file, { force: true });
      return error as NodeJS.ErrnoException;
    }
  };
  const error = await poll(transfer, {
    // Retrying does not help when the disk is full.
    until: (error) => error === undefined || ["open", "write"].includes(error.syscall ?? ""),
    attempts: maxAttempts,
    interval: 0,
  });
  if (error !== undefined) {
    throw new UserError(
      `The download of ${url} broke off (${reasonOf(error)}). Run the command again.`,
      { cause: error },
    );
  }
  const algorithm = checksum.length === 40 ? "SHA-1" : "SHA-256";
  const actual = hash(algorithm, await readFile(file));
  if (actual !== checksum) {
    await rm(file, { force: true });
    throw new UserError(
      `${url} has the ${algorithm} checksum ${actual}, expected ${checksum}. It was not used. ` +
        "A proxy may have changed it; try again from another network.",
    );
  }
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
 * Starts a download and returns its chunks as they arrive.
 *
 * @throws Unreachable, after several attempts if the server is slow or overloaded.
 * @throws UserError if its certificate is not trusted. A fallback would hide that, and fail in the same way later.
 */
async function startDownload(url: string, timeouts: typeof defaultTimeouts) {
  let attempt = 0;
  const start = () => request(url, timeouts.answer * 2 ** attempt++, timeouts.silence);
  try {
    return await retry(start, {
      isTransient: (error) =>
        error instanceof TransientFailure || transientCodes.includes(codeOf(error)),
      attempts: maxAttempts,
      interval: (attempt) => attempt * timeouts.pause,
    });
  } catch (error) {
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
  try {
    const { ok, status, body } = await fetch(url, { signal: transfer.signal });
    if (ok) return readChunks(body!, abortAfter(silence));
    await body?.cancel();
    const isTransient = status >= 500 || status === 408 || status === 429;
    throw new (isTransient ? TransientFailure : Error)(`the server answers ${status}`);
  } finally {
    clearTimeout(timer);
  }
}

/** The code of the error that `fetch` has wrapped; empty if there is none. */
function codeOf(error: unknown): string {
  const { code } = ((error as Error).cause ?? {}) as { readonly code?: unknown };
  return typeof code === "string" ? code : "";
}

/** @param timer restarts with each chunk. */
async function* readChunks(body: ReadableStream<Uint8Array>, timer: NodeJS.Timeout) {
  try {
    for await (const chunk of body) {
      timer.refresh();
      yield chunk;
    }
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
