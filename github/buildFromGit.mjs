// Compiles this package in a project that has installed it from Git with `npm ci --ignore-scripts`. That option also
// skips the package's own `prepare`, and npm keeps no sources. So this script compiles it in a clone of the locked
// commit, and still runs no other package's script. A package from a tarball is already compiled.
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const installed = "node_modules/serf-cluster";

if (!existsSync(join(import.meta.dirname, "..", "dist"))) {
  // In a workspace, the lock file and the packages are above the Pulumi project.
  process.chdir(join(import.meta.dirname, "..", "..", ".."));
  const clone = mkdtempSync(join(tmpdir(), "serf-cluster-"));
  try {
    checkOut(lockedSource(), clone);
    installCompiler(clone);
    run(clone, process.execPath, "cli/development/buildPackage.mjs", "--no-types");
    cpSync(join(clone, "dist"), join(installed, "dist"), { recursive: true });
    // npm has not linked the command, because its file was missing.
    run(".", "npm", "rebuild", "--ignore-scripts", "serf-cluster");
  } catch (error) {
    console.error(`error: serf-cluster was not compiled. ${/** @type {Error} */ (error).message}`);
    process.exitCode = 1;
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
}

function lockedSource() {
  const { packages } = /** @type {LockFile} */ (readJson("package-lock.json"));
  const resolved = packages[installed]?.resolved ?? "";
  const [, url, commit] = /^(?:git\+)?(.+)#([0-9a-f]{40,})$/.exec(resolved) ?? [];
  if (url !== undefined && commit !== undefined) return { url, commit };
  throw new Error(`package-lock.json must name its Git commit, but has "${resolved}".`);
}

/**
 * @param {{ url: string, commit: string }} source
 * @param {string} folder
 */
function checkOut({ url, commit }, folder) {
  run(folder, "git", "init", "--quiet");
  // npm locks a repository on GitHub or GitLab with its SSH address, for which a runner has no key. It tries HTTPS first too.
  const addresses = new Set([url.replace(/^ssh:\/\/git@/, "https://"), url]);
  const isFetched = [...addresses].some((address) => {
    const args = ["fetch", "--quiet", "--depth=1", "--", address, commit];
    return spawnSync("git", args, { cwd: folder, stdio: "inherit" }).status === 0;
  });
  if (!isFetched) throw new Error(`Git could not fetch its commit ${commit}.`);
  run(folder, "git", "checkout", "--quiet", commit);
}

/**
 * Installs only the compiler, in the version of the lock file. All packages would take ten times as long, in every job.
 *
 * @param {string} folder
 */
function installCompiler(folder) {
  const file = join(folder, "package.json");
  const { type, devDependencies } = /** @type {Manifest} */ (readJson(file));
  const dependencies = { "typescript-native": devDependencies["typescript-native"] };
  writeFileSync(file, JSON.stringify({ type, dependencies }));
  run(folder, "npm", "install", "--ignore-scripts", "--no-audit", "--loglevel=error");
}

/** @typedef {{ type: string, devDependencies: Record<string, string> }} Manifest */
/** @typedef {{ packages: Record<string, { resolved?: string }> }} LockFile */

/**
 * @param {string} file
 * @returns {unknown}
 */
function readJson(file) {
  return JSON.parse(readFileSync(file, "utf8"));
}

/**
 * @param {string} cwd
 * @param {string} command
 * @param {string[]} args
 */
function run(cwd, command, ...args) {
  execFileSync(command, args, { cwd, stdio: "inherit" });
}
