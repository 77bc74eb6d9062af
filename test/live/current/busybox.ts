import { mkdir, rename, rm } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { run } from "../../../lib/system/run.ts";
import { pinnedImage } from "../../../cli/setup/parts/baseImages.ts";
import { provide } from "../../../cli/setup/tools/cache.ts";
import { installPackages } from "../../../cli/setup/tools/debian.ts";
import { during } from "../../../cli/setup/tools/progress.ts";

/** Upstream's archive without Debian's patches. `tc` does not compile with the headers of current kernels. */
const script = `cd "$1"
apt-get source --tar-only "busybox=$2"
tar -xf busybox_*.orig.tar.* --strip-components=1
make defconfig
sed -i -e 's/^# CONFIG_STATIC is not set/CONFIG_STATIC=y/' -e 's/^CONFIG_TC=y/# CONFIG_TC is not set/' .config
make -j${availableParallelism()} busybox`;

/**
 * Compiles busybox in upstream's default configuration, which the official image has. It takes the pinned image's version if
 * Debian has its source, else the newest.
 *
 * @param env an environment in which apt knows source packages.
 * @returns the program's path.
 */
export async function provideBusybox(env: NodeJS.ProcessEnv): Promise<string> {
  const pinned = /:([\d.]+)/.exec(pinnedImage("docker", "RUNTIME_IMAGE"))![1]!;
  const entry = await provide(`test-busybox-${pinned}`, async (folder) => {
    await installPackages("a C compiler", "build-essential");
    const listed = await run("apt-cache", ["madison", "busybox"], { env, timeout: 60_000 });
    const versions = [...listed.matchAll(/\| +(\S+) \|.* Sources$/gm)].map(([, found]) => found!);
    const version = versions.find((found) => found.includes(`:${pinned}-`)) ?? versions[0]!;
    const source = join(folder, "source");
    await mkdir(source);
    await during(`compiling busybox ${version}`, () =>
      run("sh", ["-ec", script, "sh", source, version], { env, timeout: 1_800_000 }),
    );
    await rename(join(source, "busybox"), join(folder, "busybox"));
    await rm(source, { recursive: true });
  });
  return join(entry, "busybox");
}
