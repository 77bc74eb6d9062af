import { readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { run } from "../../../lib/system/run.ts";
import { Project } from "./project.ts";
import { madeOnce } from "./run/once.ts";

/** The first released version. What it and those below deployed must keep working with every later version. */
export const releasedFirst = "18215ca";

/** The first one with apps. */
export const releasedWithApps = "8a5b90c";

/** The first one whose apps change in one release. */
export const releasedWithReleases = "bf534496";

/** Version 0.2.0. */
export const releasedWithBackups = "bf418d41";

/** Version 0.3.0. */
export const releasedWithWorkloads = "9ef7bd76";

/** Version 0.4.0. */
export const releasedWithTemplates = "4d5701c6";

/** Version 0.5.0. */
export const releasedWithMetrics = "147f6ea3";

/** Version 0.6.0. */
export const releasedWithResults = "c5d4c5c1";

/** Version 0.7.0. */
export const releasedWithDeclaredEvents = "53828de2";

/** Version 0.8.0. */
export const releasedWithEventRollouts = "4dc0e040";

const root = resolve(import.meta.dirname, "../../..");

/** Milliseconds for {@link installReleasedTools}. */
export const installTimeout = 1_800_000;

/** The `node_modules` that {@link installReleasedTools} has provided, by commit. */
const installedPackages = new Map<string, string>();

/**
 * Installs the packages and the Pulumi version that a released version pins, once in a run. Where Pulumi cannot be downloaded
 * it is compiled, which takes longer than a test may.
 */
export async function installReleasedTools(commit = releasedFirst): Promise<void> {
  const folder = await madeOnce(`released-${commit}`, async (folder) => {
    const clone = new Project(installTimeout);
    try {
      await checkOutReleased(clone, commit);
      await clone.succeed("setup");
      await run("mv", [clone.path("node_modules"), folder], { timeout: installTimeout });
    } finally {
      await clone.remove();
    }
  });
  installedPackages.set(commit, join(folder, "node_modules"));
}

/**
 * Puts the released version's code into a clone, as `git checkout` does. The state and the configuration stay.
 *
 * @throws CommandError when the repository's history lacks the commit, as in a shallow clone.
 */
export async function checkOutReleased(project: Project, commit = releasedFirst): Promise<void> {
  removeCode(project);
  await extract(project, commit, ".");
  const isAsToday = isDeepStrictEqual(packagesOf(root), packagesOf(project.dir));
  const packages = isAsToday ? join(root, "node_modules") : installedPackages.get(commit);
  // Without them, the clone installs its own.
  if (packages !== undefined) symlinkSync(packages, project.path("node_modules"));
}

/** The packages that a clone's lock file names. Its other entries are the project itself and its workspace. */
function packagesOf(clone: string): object {
  const lock = JSON.parse(readFileSync(join(clone, "package-lock.json"), "utf8")) as {
    readonly packages: Readonly<Record<string, unknown>>;
  };
  const isPackage = (path: string) =>
    path.startsWith("node_modules/") && !path.endsWith("/serf-cluster-node");
  return Object.entries(lock.packages).filter(([path]) => isPackage(path));
}

/** Makes room for the files of a released image, beside the current balancer, proxy and scheduler. */
export function removeMemberImage(project: Project): void {
  for (const name of ["Dockerfile", "workload.Dockerfile", "compile-serf.sh", "handlers", "member"])
    rmSync(project.path("docker", name), { recursive: true });
}

/** For a clone with a released image. That mount belongs to the current one, whose agent fills it. */
export function removeHandlerMount(project: Project): void {
  const file = "lib/cluster/containers/description.ts";
  const source = project.read(file);
  const mount = /^ +\[handlersPath\]: .*\n/m;
  if (!mount.test(source)) throw new Error(`${file} has no mount for the handlers.`);
  project.write(file, source.replace(mount, ""));
}

/** Copies the current code into a clone of a released version, as `git pull` does. */
export function updateWithImage(project: Project): void {
  removeCode(project);
  project.copyCode();
}

async function extract(project: Project, commit: string, path: string): Promise<void> {
  const archive = project.path("released.tar");
  await run("git", ["-C", root, "archive", `--output=${archive}`, commit, path]);
  await run("tar", ["-xf", archive, "-C", project.dir]);
  rmSync(archive);
}

function removeCode(project: Project): void {
  const isOfUser = (name: string) => name === ".serf" || /^Pulumi\..+\.yaml$/.test(name);
  for (const name of readdirSync(project.dir).filter((name) => !isOfUser(name))) {
    rmSync(project.path(name), { recursive: true });
  }
}
