import { basename } from "node:path";

/**
 * How npm is started: the program and its first arguments. A command that `yarn` or `pnpm` runs has the path of that
 * program where npm puts its own, and neither can install from npm's lock file.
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
  throw new Error(`SERF_INSTALL is ${JSON.stringify(value)}, allowed is yes or no`);
}
