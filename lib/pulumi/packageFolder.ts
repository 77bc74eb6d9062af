/** Finds the files of this package where another project has installed it. */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { isAbsolute, join, relative, sep, dirname } from "node:path";
import { pathToFileURL } from "node:url";

/** Whether this is the compiled package, and not the project itself. */
export const isInstalled = import.meta.filename.endsWith(".js");

/** The folder of the package, with symlinks resolved. */
export const packageFolder = join(import.meta.dirname, "..", "..", ...(isInstalled ? [".."] : []));

/**
 * Whether Pulumi started this process through an SDK script, as a program or as a plugin. The process then has the same
 * working directory as Pulumi's plugins. An inline Automation API program can run anywhere.
 */
export const isStartedByPulumi = () =>
  /@pulumi[\\/]pulumi[\\/]cmd[\\/]run(-plugin)?\b/.test(process.argv[1] ?? "");

/** Whether Pulumi started this process as the program, and not as a plugin. */
export const isPulumiProgram = (): boolean =>
  isStartedByPulumi() && !process.argv[1]!.includes("run-plugin");

/**
 * The path at which Pulumi's plugins find a file of this package. Except in an inline program the path is relative, so
 * that the state has no machine-specific paths.
 */
export function ownPath(path: string): string {
  return isInstalled ? pluginPath(join(packageFolder, path)) : path;
}

/** The path by which Pulumi's plugins find a local file, as for {@link ownPath}. */
export function pluginPath(path: string): string {
  const needsRelativePath = isAbsolute(path) && (!isInstalled || isStartedByPulumi());
  return needsRelativePath ? relative(process.cwd(), path).split(sep).join("/") : path;
}

/**
 * The command line that runs a helper script from `programs`, with its arguments. If this package is installed, the
 * JavaScript in `prelude` runs before the script is loaded.
 */
export function scriptCommand(program: string, prelude = ""): string {
  if (!isInstalled) {
    const file = program.replace(/^\w+/, "programs/$&.ts");
    return `node --import=./lib/host/compileCache.mjs ${file}`;
  }
  runner ??= runnerImport();
  return `node -e "${prelude}${runner}" ${program}`;
}

let runner: string | undefined;

/** The expression that loads `programs/run.ts`. It is stored in the state, and may later run with another version. */
function runnerImport(): string {
  if (!isStartedByPulumi())
    return `import('${pathToFileURL(ownPath("dist/programs/run.js")).href}')`;
  const folder = process.cwd();
  try {
    createRequire(join(folder, "index.js")).resolve("serf-cluster/run");
    return "import('serf-cluster/run')";
  } catch {
    // The program depends on a package that depends on this one, and pnpm exposes this one only to that package.
    const path = linkedPath(folder, packageFolder) ?? ownPath("");
    return `import(url.pathToFileURL(fs.realpathSync.native('${path}/dist/programs/run.js')))`;
  }
}

/**
 * The path from a folder to one of its direct or transitive dependencies. The path follows the symlinks that pnpm and
 * workspaces create, so it is stable across versions. A `..` in it means the parent of a symlink's target: only the
 * operating system resolves that correctly, Node.js's path functions do not.
 *
 * @param target with symlinks resolved.
 */
export function linkedPath(start: string, target: string): string | undefined {
  /** The symlinked path to each real folder. */
  const paths = new Map([[realpathSync(start), "."]]);
  // Entries added during the loop are visited too. This breadth-first search finds the shortest path.
  for (const [folder, path] of paths) {
    for (const name of dependenciesOf(folder)) {
      const found = findPackage(name, folder, path);
      if (found?.folder === target) return found.path;
      if (found && !paths.has(found.folder)) paths.set(found.folder, found.path);
    }
  }
  return undefined;
}

function dependenciesOf(folder: string): string[] {
  const file = join(folder, "package.json");
  if (!existsSync(file)) return [];
  const content = JSON.parse(readFileSync(file, "utf8")) as Readonly<Record<string, object>>;
  const kinds = ["dependencies", "devDependencies", "optionalDependencies", "peerDependencies"];
  return kinds.flatMap((kind) => Object.keys(content[kind] ?? {}));
}

/** Looks for a package where Node.js does: in this folder and in those above it. */
function findPackage(name: string, folder: string, path: string): PackageLocation | undefined {
  const found = join(folder, "node_modules", name);
  if (existsSync(found)) {
    return { folder: realpathSync(found), path: `${path}/node_modules/${name}` };
  }
  const parent = dirname(folder);
  return parent === folder ? undefined : findPackage(name, parent, `${path}/..`);
}

type PackageLocation = Readonly<{ folder: string; path: string }>;

// The helper scripts need these packages to remove anything, but Pulumi also destroys a stack if they are not
// installed.

const advice =
  "The packages without which the cluster cannot be removed are missing; run `npm ci`, or the same of your package " +
  "manager, and then `pulumi destroy` again.";

/**
 * The command that fails with advice if packages are missing, including this package itself. The advice is in an
 * environment variable, because Pulumi prints the command line of a failed command.
 */
export const packagesCommand = () => ({
  line: scriptCommand(
    "packages",
    "process.once('uncaughtException', () => { console.log(process.env.SERF_ADVICE); process.exit(1); }); ",
  ),
  environment: { SERF_ADVICE: advice },
});

/** @throws Error with the advice if a dependency of this package is missing. */
export function refuseMissingPackages(): void {
  const content = readFileSync(join(packageFolder, "package.json"), "utf8");
  const { dependencies } = JSON.parse(content) as { readonly dependencies: object };
  try {
    for (const name of Object.keys(dependencies)) import.meta.resolve(name);
  } catch (error) {
    throw new Error(advice, { cause: error });
  }
}
