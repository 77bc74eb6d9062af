// Runs a program of this project: `node cli/setup/run.mjs PROGRAM ARGS…`. The npm scripts begin with `exec`, because npm
// signals only the shell that it has started.
//
// This file and its imports must run on Node.js 18 or newer, before any package is installed.
import { existsSync, readFileSync, statSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { foreground, hangUpWithNpm } from "../../lib/system/foreground.mjs";
import { withLock } from "../../lib/system/lock.mjs";
import { platformError } from "../../lib/system/platform.mjs";
import { proxyEnvironment } from "../../lib/system/proxies.mjs";
import { mayInstall, npmCommand } from "./npm.mjs";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const modules = join(root, "node_modules");
const packagedNode = join(modules, `node-${process.platform}-${process.arch}`, "bin", "node");

// No package needs its install script: that of @pulumi/command only downloads a plugin. An older Node.js than the
// packages require may install them, since they include a newer Node.js. The other options override settings in
// NODE_ENV, an .npmrc or npm's variables that would omit packages.
const installArgs = (
  "ci --ignore-scripts --no-engine-strict --no-audit --no-fund --loglevel=error " +
  "--include=dev --include=optional --include=peer --no-dry-run --no-global"
).split(" ");

/** Whether this Node.js runs TypeScript without a flag. */
function runsTypeScript() {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  return major > 23 || (major === 23 && minor >= 6) || (major === 22 && minor >= 18);
}

/**
 * Whether the packages of the lock file are installed, by this program or by the user. npm writes its list of
 * installed packages last, so it is complete.
 */
function isInstalled() {
  try {
    const locked = packagesIn("package-lock.json");
    const installed = packagesIn(join("node_modules", ".package-lock.json"));
    const hasAllPackages = Object.entries(locked).every(
      ([path, { version, optional, link }]) =>
        !path.startsWith("node_modules/") ||
        optional ||
        link ||
        (installed[path] !== undefined && installed[path].version === version),
    );
    return hasAllPackages && (runsTypeScript() || existsSync(packagedNode));
  } catch {
    return false;
  }
}

/** @typedef {Record<string, { version?: string, optional?: boolean, link?: boolean }>} Packages */

/** @param {string} lockFile */
function packagesIn(lockFile) {
  /** @type {unknown} */
  const lock = JSON.parse(readFileSync(join(root, lockFile), "utf8"));
  return /** @type {{ packages: Packages }} */ (lock).packages;
}

async function install() {
  if (!mayInstall()) {
    console.error(
      "error: The Node.js packages of package-lock.json are not installed, and SERF_INSTALL is no. Install them " +
        "with `npm ci --ignore-scripts`.",
    );
    process.exit(1);
  }
  const start = Date.now();
  console.error("setup: installing the Node.js packages of package-lock.json");
  const [file, ...npmArgs] = npmCommand();
  const code = await foreground(file, [...npmArgs, ...installArgs], {
    cwd: root,
    // On standard error: another program may read the command's standard output.
    stdio: ["inherit", 2, 2],
  });
  if (code !== 0) {
    console.error("setup: `npm ci` failed; see its output above. Run the command again to retry.");
    process.exit(code);
  }
  console.error(`setup: packages installed in ${Math.round((Date.now() - start) / 1000)} s`);
}

/** A Node.js that runs TypeScript: this one, or the one that was installed as a package. */
function chooseNode() {
  if (runsTypeScript()) return process.execPath;
  if (existsSync(packagedNode)) return packagedNode;
  console.error(
    `setup: this is Node.js ${process.version}, and 22.18 or newer is needed: https://nodejs.org/en/download`,
  );
  process.exit(1);
}

/** The cache is in node_modules, whose owner could not run `npm ci` again if `sudo` had left files there. */
function compileCacheOptions() {
  if (process.getuid && process.getuid() !== statSync(modules).uid) return [];
  return [`--import=${new URL("../../lib/host/compileCache.mjs", import.meta.url).href}`];
}

/** The user's arguments. npm strips the `--` before a command's options; other package managers pass it on. */
function typedArguments() {
  const [program = "", ...args] = process.argv.slice(2);
  const { npm_config_user_agent: manager = "npm/" } = process.env;
  return [program, ...(args[0] === "--" && !manager.startsWith("npm/") ? args.slice(1) : args)];
}

/** @param {NodeJS.ErrnoException} error */
function exitWithError({ message, code }) {
  console.error(`setup: ${message}`);
  if (code === "EACCES" || code === "EPERM" || code === "EROFS") {
    console.error(
      "setup: this user needs write access to the project's folder, and to .serf and node_modules in it. " +
        "If another user owns them, run the command as that user, or use chown.",
    );
  }
  process.exit(1);
}

const unsupported = platformError();
if (unsupported !== undefined) {
  console.error(`error: ${unsupported}`);
  process.exit(1);
}
// `prestart` asks only for the check above, since Windows has no `exec` and cannot run the other scripts.
if (process.argv.length === 2) process.exit(0);
hangUpWithNpm();
if (!isInstalled()) {
  await withLock(join(root, ".serf", "packages.lock"), async () => {
    if (!isInstalled()) await install();
  }).catch(exitWithError);
}
const node = chooseNode();
// The program's children, above all Pulumi, must find the same Node.js.
const PATH = [dirname(node), process.env["PATH"]].join(delimiter);
process.exitCode = await foreground(node, [...compileCacheOptions(), ...typedArguments()], {
  env: { ...process.env, ...proxyEnvironment(process.env), PATH },
});
