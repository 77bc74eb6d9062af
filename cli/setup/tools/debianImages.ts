/** Builds the fallback images from Debian packages, for machines that cannot reach an image registry. */
import { existsSync } from "node:fs";
import { cp, mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { type Engine, runDocker } from "../../../lib/docker/engine.ts";
import { fallbackImages } from "../../../lib/docker/images/fallbackImages.ts";
import { UserError } from "../../../lib/system/errors.ts";
import { run } from "../../../lib/system/run.ts";
import { withTemporaryFolder } from "../../../lib/system/writtenFiles.ts";
import { retryAfterAptUpdate } from "./debian.ts";
import { findGo } from "./goToolchain.ts";
import { buildSavings } from "./goTools.ts";

/** Go's own tests, which are half of its files. */
const goTests = /^(?:api|doc|misc|test)$|(?:^|\/)testdata$|_test\.go$/;

/** Where programs in the images look for CA certificates. */
const certificates = "/etc/ssl/certs/ca-certificates.crt";

/** @param busybox the path of a static busybox, here and below. Default: Debian's. */
export async function makeSerfBaseImages(engine: Engine, busybox?: string): Promise<void> {
  const go = await findGo().catch((error: unknown) => {
    throw new UserError(
      "No image registry can be reached, and without Go no base image for compiling Serf can be made: " +
        (error as Error).message,
    );
  });
  await withBusyboxRoot(busybox, async (root) => {
    await importImage(engine, root, fallbackImages.runtimeImage, {
      PATH: "/usr/local/bin:/bin:/usr/bin",
    });
    await cp(go.root, join(root, "usr/local/go"), {
      recursive: true,
      filter: (path) => !goTests.test(relative(go.root, path)),
    });
    await cp(certificates, join(root, certificates), { dereference: true });
    await importImage(engine, root, fallbackImages.builderImage, {
      PATH: "/usr/local/go/bin:/bin:/usr/bin",
      GOPROXY: go.proxy,
      ...buildSavings,
    });
  });
}

export async function makeHaproxyImage(engine: Engine, busybox?: string): Promise<void> {
  await makeProgramImage(engine, fallbackImages.haproxyImage, { haproxy: "sbin/haproxy" }, busybox);
}

/**
 * Makes an image of busybox and Debian's programs, which are below `/usr/local` as in their official images.
 *
 * @param programs their paths below `/usr`, by package.
 */
export async function makeProgramImage(
  engine: Engine,
  image: string,
  programs: Readonly<Record<string, string>>,
  busybox?: string,
): Promise<void> {
  await withBusyboxRoot(busybox, async (root) => {
    const unpacked = await unpack(`${root}-programs`, await withLibraries(Object.keys(programs)));
    for (const path of Object.values(programs))
      await cp(join(unpacked, "usr", path), join(root, "usr/local", path));
    await copyLibraries(unpacked, root);
    await importImage(engine, root, image, {
      PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    });
  });
}

/** Adds the library packages that the given Debian packages depend on, transitively. */
async function withLibraries(packages: readonly string[]): Promise<readonly string[]> {
  const output = await run("apt-cache", ["depends", "--important", ...packages], {
    timeout: 120_000,
  });
  const needed = [...output.matchAll(/^ *(?:Pre)?Depends: (z?lib\S+)$/gm)].map(([, name]) => name!);
  const expanded = new Set([...packages, ...needed]);
  return expanded.size === packages.length ? packages : await withLibraries([...expanded]);
}

/** Copies the libraries. Older Debian releases have them in `lib`, newer ones in `usr/lib`, and programs find both. */
async function copyLibraries(unpacked: string, root: string): Promise<void> {
  for (const name of ["lib", "lib64"]) {
    const target = join(root, "usr", name);
    await mkdir(target, { recursive: true });
    await symlink(`usr/${name}`, join(root, name));
    for (const folder of [join(unpacked, name), join(unpacked, "usr", name)].filter(existsSync)) {
      // Skip the character set converters, which make up most of the size.
      const filter = (path: string) => !path.endsWith("/gconv");
      await cp(folder, target, { recursive: true, verbatimSymlinks: true, filter });
    }
  }
}

/** Runs `work` on a temporary root file system that has busybox with all its applets. */
async function withBusyboxRoot(
  busybox: string | undefined,
  work: (root: string) => Promise<void>,
): Promise<void> {
  await withTemporaryFolder(async (folder) => {
    const root = join(folder, "root");
    await installBusybox(root, busybox ?? (await debianBusybox(`${root}-busybox`)));
    // The official image has all applets in /bin. Only Debian's shell finds them outside the `PATH`.
    const bin = join(root, "bin");
    if (busybox !== undefined) await run(join(bin, "busybox"), ["--install", bin]);
    await work(root);
  });
}

/** Downloads Debian's static busybox into a new folder, and returns the program's path. */
async function debianBusybox(folder: string): Promise<string> {
  const unpacked = await unpack(folder, ["busybox-static"]);
  // Newer Debian releases install all programs below /usr.
  return ["bin/busybox", "usr/bin/busybox"].map((path) => join(unpacked, path)).find(existsSync)!;
}

async function installBusybox(root: string, program: string): Promise<void> {
  const busybox = join(root, "bin", "busybox");
  for (const name of ["bin", "sbin", "usr/bin", "usr/sbin", "usr/local/bin", "etc", "tmp"]) {
    await mkdir(join(root, name), { recursive: true });
  }
  await cp(program, busybox);
  for (const applet of (await run(busybox, ["--list-full"])).trim().split("\n")) {
    await mkdir(join(root, dirname(applet)), { recursive: true });
    if (applet !== "bin/busybox") await symlink("/bin/busybox", join(root, applet));
  }
  await writeFile(join(root, "etc/passwd"), "root:x:0:0:root:/:/bin/sh\n");
  await writeFile(join(root, "etc/group"), "root:x:0:\n");
}

/** Downloads Debian packages into a new folder, and returns the subfolder with their extracted files. */
async function unpack(folder: string, packages: readonly string[]): Promise<string> {
  await mkdir(folder);
  const unpacked = join(folder, "files");
  // `apt-get download` writes into the working directory.
  const args = ["-c", 'cd "$1" && shift && apt-get download "$@"', "sh", folder, ...packages];
  await retryAfterAptUpdate(() => run("sh", args, { timeout: 120_000 })).catch((error: unknown) => {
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
  engine: Engine,
  root: string,
  image: string,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const archive = `${root}.tar`;
  const timeout = 120_000;
  await run("tar", ["-cf", archive, "--owner=0", "--group=0", "-C", root, "."], { timeout });
  const settings = Object.entries(env).map(([name, value]) => `--change=ENV ${name}=${value}`);
  await runDocker(engine, ["import", ...settings, archive, image], timeout);
}
