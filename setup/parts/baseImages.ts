import { existsSync, readFileSync } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { fallbackImages, imageNames } from "../../lib/engine/fallbackImages.ts";
import { UserError } from "../../lib/host/errors.ts";
import { docker, run } from "../../lib/host/run.ts";
import { withLists } from "../tools/debian.ts";
import { findGo } from "../tools/goToolchain.ts";
import { buildSavings } from "../tools/goTools.ts";
import { during, say } from "../tools/progress.ts";
import type { Part, Provider } from "./part.ts";

const fallbacks = {
  // The smaller one first: if no registry can be reached, its pull fails soon.
  RUNTIME_IMAGE: fallbackImages.runtimeImage,
  BUILDER_IMAGE: fallbackImages.builderImage,
};

/** The images that Serf is compiled in and runs in. */
export const baseImageProvider = imageProvider(
  "docker",
  fallbacks,
  "Debian's busybox and this machine's Go",
  make,
);

const haproxy = { HAPROXY_IMAGE: fallbackImages.haproxyImage };

/** The image that the balancer's is made from. Only stacks with a balancer need it. */
export const haproxyImageProvider = imageProvider(
  "balancer",
  haproxy,
  "Debian's haproxy",
  makeHaproxy,
);

/**
 * Provides the images that a Dockerfile pins or, when no image registry can be reached, fallback images. Programs find the
 * name of a fallback image in the variable `SERF_` with the Dockerfile's argument, which is its key here. The same name with
 * `_PINNED` says that the pinned image is to be used.
 */
function imageProvider(
  context: string,
  fallbacks: Readonly<Record<string, string>>,
  source: string,
  make: () => Promise<void>,
): Provider {
  const pinned = Object.keys(fallbacks).map((name) => pinnedImage(context, name));
  const pulls = pinned.map((image) => `\`docker pull ${image}\``).join(", ");
  const made = Object.values(fallbacks);
  const variables = Object.entries(fallbacks).map(
    ([name, image]) => [`SERF_${name}`, image] as const,
  );
  const pinnedPart: Part = {
    tools: toolsOf(pinned, "image registry"),
    env: Object.fromEntries(variables.map(([variable]) => [`${variable}_PINNED`, "true"])),
  };
  const fallbackPart: Part = {
    tools: toolsOf(made, `made from ${source}`),
    env: Object.fromEntries(variables),
  };
  return {
    look: async () => {
      const present = new Set(await imageNames().catch(() => []));
      // The engine's name for an image has no tag when there is a digest.
      const names = pinned.map((image) => image.replace(/:[^:@/]+(?=@)/, ""));
      if (names.every((name) => present.has(name))) return pinnedPart;
      return made.every((image) => present.has(image)) ? fallbackPart : undefined;
    },
    provide: async () => {
      try {
        for (const image of pinned) {
          const pull = () => docker(["pull", image], 600_000);
          await during(`pulling ${image.replace(/@.*/, "")}`, pull);
        }
        return pinnedPart;
      } catch (error) {
        const { message } = error as Error;
        if (!isUnreachable(message)) {
          throw new UserError(
            `A base image cannot be pulled. Fix that, and run this command again. ${message}`,
          );
        }
        say(
          `no image registry can be reached from here, so base images are made from ${source}; once one can be reached, ` +
            `${pulls} switches to the official images`,
        );
      }
      await during("making base images", make);
      return fallbackPart;
    },
    missing: () => `Base images are missing on the engine: ${pulls}.`,
  };
}

/** The image that a Dockerfile pins for one of its arguments. */
export function pinnedImage(context: string, argument: string): string {
  const file = join(import.meta.dirname, "..", "..", context, "Dockerfile");
  return new RegExp(`^ARG ${argument}=(\\S+)$`, "m").exec(readFileSync(file, "utf8"))![1]!;
}

function toolsOf(images: readonly string[], source: string) {
  return images.map((image) => {
    const [, name, version] = /^(.*?):([^@]*)/.exec(image)!;
    return { name: `image ${name!}`, version: version!, source };
  });
}

/**
 * Whether a pull has failed before it reached a registry: in the network, or at a proxy that blocks it. Any other error, such as a
 * rate limit, can be fixed, whereas the fallback images would stay in use.
 */
export function isUnreachable(message: string): boolean {
  const inTransport =
    /\b(Get|Head) "?https?:\/\/\S+?"?: (?!unauthorized|denied|toomanyrequests|received unexpected)/;
  return inTransport.test(message) || /did not answer in time|HTTP 403|403 Forbidden/.test(message);
}

// Makes images from Debian's packages, for machines that reach no image registry.

/** Go's own tests, which are half of its files. */
const goTests = /^(?:api|doc|misc|test)$|(?:^|\/)testdata$|_test\.go$/;

/** Where the programs in the images look for the certificates of authorities. */
const certificates = "/etc/ssl/certs/ca-certificates.crt";

async function make(): Promise<void> {
  const go = await findGo().catch((error: unknown) => {
    throw new UserError(
      "No image registry can be reached, and without Go no base image for compiling Serf can be made: " +
        (error as Error).message,
    );
  });
  await withBusyboxRoot(async (root) => {
    await importImage(root, fallbacks.RUNTIME_IMAGE, { PATH: "/usr/local/bin:/bin:/usr/bin" });
    await cp(go.root, join(root, "usr/local/go"), {
      recursive: true,
      filter: (path) => !goTests.test(relative(go.root, path)),
    });
    await cp(certificates, join(root, certificates), { dereference: true });
    await importImage(root, fallbacks.BUILDER_IMAGE, {
      PATH: "/usr/local/go/bin:/bin:/usr/bin",
      GOPROXY: go.proxy,
      ...buildSavings,
    });
  });
}

async function makeHaproxy(): Promise<void> {
  await withBusyboxRoot(async (root) => {
    const unpacked = await unpack(`${root}-haproxy`, await withLibraries(["haproxy"]));
    await cp(join(unpacked, "usr/sbin/haproxy"), join(root, "usr/local/sbin/haproxy"));
    await copyLibraries(unpacked, root);
    await importImage(root, haproxy.HAPROXY_IMAGE, {
      PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    });
  });
}

/** Debian packages, and those of the libraries that they need, directly or not. */
async function withLibraries(packages: readonly string[]): Promise<readonly string[]> {
  const text = await run("apt-cache", ["depends", "--important", ...packages]);
  const needed = [...text.matchAll(/^ *(?:Pre)?Depends: (z?lib\S+)$/gm)].map(([, name]) => name!);
  const all = new Set([...packages, ...needed]);
  return all.size === packages.length ? packages : await withLibraries([...all]);
}

/** Copies the libraries. Older Debian releases have them in `lib`, newer ones in `usr/lib`, and programs find both. */
async function copyLibraries(unpacked: string, root: string): Promise<void> {
  for (const name of ["lib", "lib64"]) {
    const target = join(root, "usr", name);
    await mkdir(target, { recursive: true });
    await symlink(`usr/${name}`, join(root, name));
    for (const folder of [join(unpacked, name), join(unpacked, "usr", name)].filter(existsSync)) {
      // Without the converters of character sets, which are the larger part.
      const filter = (path: string) => !path.endsWith("/gconv");
      await cp(folder, target, { recursive: true, verbatimSymlinks: true, filter });
    }
  }
}

/** Does work with the root folder of an image that has busybox with all its applets, and removes it afterwards. */
async function withBusyboxRoot(work: (root: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "serf-base-"));
  try {
    const root = join(folder, "root");
    await makeBusybox(root, await unpack(`${root}-busybox`, ["busybox-static"]));
    await work(root);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function makeBusybox(root: string, unpacked: string): Promise<void> {
  const busybox = join(root, "bin", "busybox");
  for (const name of ["bin", "sbin", "usr/bin", "usr/sbin", "usr/local/bin", "etc", "tmp"]) {
    await mkdir(join(root, name), { recursive: true });
  }
  // Newer Debian releases install all programs below /usr.
  const places = ["bin/busybox", "usr/bin/busybox"].map((place) => join(unpacked, place));
  await cp(places.find(existsSync)!, busybox);
  for (const applet of (await run(busybox, ["--list-full"])).trim().split("\n")) {
    await mkdir(join(root, dirname(applet)), { recursive: true });
    if (applet !== "bin/busybox") await symlink("/bin/busybox", join(root, applet));
  }
  await writeFile(join(root, "etc/passwd"), "root:x:0:0:root:/:/bin/sh\n");
  await writeFile(join(root, "etc/group"), "root:x:0:\n");
}

/** Downloads Debian packages into a new folder, and returns the one with their files. */
async function unpack(folder: string, packages: readonly string[]): Promise<string> {
  await mkdir(folder);
  const unpacked = join(folder, "files");
  // `apt-get download` writes into the working directory.
  const args = ["-c", 'cd "$1" && shift && apt-get download "$@"', "sh", folder, ...packages];
  await withLists(() => run("sh", args, { timeout: 120_000 })).catch((error: unknown) => {
    throw new UserError(
      `No image registry can be reached, and Debian's ${packages[0]!}, from which a base image could be made, ` +
        `cannot be downloaded either: ${(error as Error).message}`,
    );
  });
  for (const name of await readdir(folder)) {
    if (name.endsWith(".deb")) await run("dpkg-deb", ["-x", join(folder, name), unpacked]);
  }
  return unpacked;
}

async function importImage(
  root: string,
  image: string,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const archive = `${root}.tar`;
  const timeout = 120_000;
  await run("tar", ["-cf", archive, "--owner=0", "--group=0", "-C", root, "."], { timeout });
  const settings = Object.entries(env).map(([name, value]) => `--change=ENV ${name}=${value}`);
  await docker(["import", ...settings, archive, image], timeout);
}
