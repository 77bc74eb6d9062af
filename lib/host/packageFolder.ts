/** Finds the files of this package where another project has installed it. */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { isAbsolute, join, relative, sep, dirname } from "node:path";
import { pathToFileURL } from "node:url";

/** Whether this is the compiled package, and not the project itself. */
export const isInstalled = import.meta.filename.endsWith(".js");

/** The folder of the package, without links. */
export const packageFolder = join(import.meta.dirname, "..", "..", ...(isInstalled ? [".."] : []));

/**
 * Whether Pulumi has started this process by one of its SDK's scripts, for a program or as a plugin. It then runs in the
 * same folder as Pulumi's plugins. An inline program of the Automation API runs anywhere.
 */
export const isStartedByPulumi = () =>
  /@pulumi[\\/]pulumi[\\/]cmd[\\/]run(-plugin)?\b/.test(process.argv[1] ?? "");

/**
 * The path of a file of this package, by which Pulumi's plugins find it. It is relative, so that a state has no path of
 * a particular machine, except in an inline program.
 */
export function ownPath(path: string): string {
  return isInstalled ? pluginPath(join(packageFolder, path)) : path;
}

/** The path by which Pulumi's plugins find a file of this machine, as for {@link ownPath}. */
export function pluginPath(path: string): string {
  const isRelated = isAbsolute(path) && (!isInstalled || isStartedByPulumi());
  return isRelated ? relative(process.cwd(), path).split(sep).join("/") : path;
}

/**
 * The command line that runs one of the programs in `programs`, with its arguments. If this package is installed, the
 * JavaScript `first` runs before the program is loaded.
 */
export function programLine(program: string, first = ""): string {
  if (!isInstalled) {
    const file = program.replace(/^\w+/, "programs/$&.ts");
    return `node --import=./lib/host/compileCache.mjs ${file}`;
  }
  runner ??= runnerImport();
  return `node -e "${first}${runner}" ${program}`;
}

let runner: string | undefined;

/** The expression that loads `programs/run.ts`. States record it and need it again, perhaps with another version. */
function runnerImport(): string {
  if (!isStartedByPulumi())
    return `import('${pathToFileURL(ownPath("dist/programs/run.js")).href}')`;
  const folder = process.cwd();
  try {
    createRequire(join(folder, "index.js")).resolve("serf-cluster/run");
    return "import('serf-cluster/run')";
  } catch {
    // The program depends on a package that depends on this one, and pnpm shows it only to that package.
    const path = linkedPath(folder, packageFolder) ?? ownPath("");
    return `import(url.pathToFileURL(fs.realpathSync.native('${path}/dist/programs/run.js')))`;
  }
}

/**
 * The path from a folder to a package on which its own package depends, directly or through others. It goes over the links
 * that pnpm and workspaces make, and so stays the same when another version is behind them. A `..` in it is the folder above
 * the one to which a link leads: only the system resolves it, and Node.js's functions for paths do not.
 *
 * @param target without links.
 */
export function linkedPath(start: string, target: string): string | undefined {
  /** By folders without links, the paths that lead there. */
  const paths = new Map([[realpathSync(start), "."]]);
  // Those that are added meanwhile follow, so the shortest path is found.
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
function findPackage(name: string, folder: string, path: string): Place | undefined {
  const found = join(folder, "node_modules", name);
  if (existsSync(found)) {
    return { folder: realpathSync(found), path: `${path}/node_modules/${name}` };
  }
  const above = dirname(folder);
  return above === folder ? undefined : findPackage(name, above, `${path}/..`);
}

type Place = Readonly<{ folder: string; path: string }>;

// Packages without which no program can remove anything: Pulumi destroys a stack also where nobody has installed them.

const advice =
  "The packages without which the cluster cannot be removed are missing; run `npm ci`, or the same of your package " +
  "manager, and then `pulumi destroy` again.";

/**
 * The command that fails with a sentence if packages are missing. It says so by itself where this package is one of them.
 * The sentence is in a variable, since Pulumi prints the line of a command that fails.
 */
export const packagesCommand = () => ({
  line: programLine(
    "packages",
    "process.once('uncaughtException', () => { console.log(process.env.SERF_ADVICE); process.exit(1); }); ",
  ),
  environment: { SERF_ADVICE: advice },
});

/** @throws Error with that sentence if a package is missing on which this one depends. */
export function refuseMissingPackages(): void {
  const content = readFileSync(join(packageFolder, "package.json"), "utf8");
  const { dependencies } = JSON.parse(content) as { readonly dependencies: object };
  try {
    for (const name of Object.keys(dependencies)) import.meta.resolve(name);
  } catch (error) {
    throw new Error(advice, { cause: error });
  }
}
