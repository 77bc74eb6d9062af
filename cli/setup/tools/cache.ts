import { existsSync } from "node:fs";
import { mkdir, readdir, rename, rm, chmod } from "node:fs/promises";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { withLock } from "../../../lib/system/lock.mjs";
import { startTimeOf } from "../../../lib/system/startTime.mjs";
import { versions } from "./versions.ts";

/** The user's cache, which all clones share: `$XDG_CACHE_HOME/serf-cluster`, default ~/.cache. */
function cacheRoot(): string {
  return join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "serf-cluster");
}

export function cached(entry: string): string | undefined {
  const path = join(cacheRoot(), entry);
  return existsSync(path) ? path : undefined;
}

/**
 * Provides a cache entry: an immutable folder with a version or hash in its name. The folder gets its final name only
 * when complete, so a killed run leaves no broken entry. Concurrent runs create the entry only once.
 */
export async function provide(
  entry: string,
  populate: (folder: string) => Promise<void>,
  root = cacheRoot(),
): Promise<string> {
  const path = join(root, entry);
  if (existsSync(path)) return path;
  return await withLock(`${path}.lock`, async () => {
    if (existsSync(path)) return path;
    await removePartialEntries(root);
    const partial = `${path}.partial-${process.pid}`;
    await mkdir(partial);
    try {
      await populate(partial);
      await rename(partial, path);
    } finally {
      await rm(partial, { recursive: true, force: true });
    }
    return path;
  });
}

/** Removes incomplete entries of runs that were killed. */
async function removePartialEntries(root: string): Promise<void> {
  for (const name of await readdir(root)) {
    const pid = /\.partial-(\d+)$/.exec(name)?.[1];
    if (pid !== undefined && startTimeOf(Number(pid)) === undefined) {
      await rm(join(root, name), { recursive: true, force: true });
    }
  }
}

/** The paths inside a cache entry that holds the Pulumi CLI and the plugins. */
export function toolFolder(folder: string) {
  const home = join(folder, "home");
  return {
    bin: join(folder, "bin"),
    /** The value for `PULUMI_HOME`, where Pulumi finds the plugins without a warning. */
    home,
    /** A Pulumi with its own home finds the plugins when these are on the `PATH`. */
    plugins: pluginFolders(home),
  };
}

export function pluginFolders(home: string): string[] {
  return Object.entries(versions.plugins).map(([name, version]) =>
    join(home, "plugins", `resource-${name}-v${version}`),
  );
}

/** Moves all executables under `from`: resource plugins into the Pulumi home, everything else into `bin`. */
export async function installExecutables(folder: string, from: string): Promise<void> {
  const { bin, plugins } = toolFolder(folder);
  for (const file of await readdir(from, { recursive: true, withFileTypes: true })) {
    if (!file.isFile()) continue;
    const kind = file.name.replace("pulumi-", "");
    const destination = plugins.find((path) => basename(path).startsWith(`${kind}-v`)) ?? bin;
    await mkdir(destination, { recursive: true });
    await rename(join(file.parentPath, file.name), join(destination, file.name));
    await chmod(join(destination, file.name), 0o755);
  }
  await rm(from, { recursive: true });
}
