import { basename } from "node:path";

/**
 * The executable and leading arguments that run npm. Under `yarn` or `pnpm`, `npm_execpath` points to that package
 * manager, and neither can install from npm's lock file.
 *
 * @param {NodeJS.ProcessEnv} [env]
 * @returns {[file: string, ...args: string[]]}
 */
export function npmCommand({ npm_execpath: path } = process.env) {
  return path !== undefined && basename(path) === "npm-cli.js" ? [process.execPath, path] : ["npm"];
}

/** Whether commands may install what is missing. */
export function mayInstall() {
  const { SERF_INSTALL: value = "" } = process.env;
  if (value === "no") return false;
  if (value === "yes" || value === "") return true;
  throw new Error(`SERF_INSTALL must be yes or no, but is ${JSON.stringify(value)}`);
}
