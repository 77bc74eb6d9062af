/** The package manager of the project in the current folder. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";

/** The path from the current folder to the nearest of these files, in it or above it. */
export function findUpwards(names: readonly string[], folder = resolve()): string | undefined {
  const found = names.map((name) => join(folder, name)).find((path) => existsSync(path));
  if (found !== undefined) return relative(".", found);
  return dirname(folder) === folder ? undefined : findUpwards(names, dirname(folder));
}

interface PackageManager {
  readonly name: "npm" | "pnpm" | "yarn";
  /** From the current folder. In a workspace it is further up. */
  readonly lockFile: string;
  /** The arguments that install exactly the locked packages, and run none of their scripts. */
  readonly installArgs: string;
  /** How `packageManager` in package.json begins if it fits the lock file, as a pattern for JavaScript and `grep -E`. */
  readonly pin?: string;
}

export function packageManager(): PackageManager {
  const lockFile =
    findUpwards(["pnpm-lock.yaml", "yarn.lock", "package-lock.json"]) ?? "package-lock.json";
  const frozen = "install --frozen-lockfile --ignore-scripts";
  if (lockFile.endsWith("pnpm-lock.yaml"))
    return { name: "pnpm", lockFile, installArgs: frozen, pin: "pnpm@[0-9]" };
  if (!lockFile.endsWith("yarn.lock"))
    return { name: "npm", lockFile, installArgs: "ci --ignore-scripts --loglevel=error" };
  const isClassic = !/^__metadata:/m.test(readFileSync(lockFile, "utf8"));
  const installArgs = isClassic ? frozen : "install --immutable --mode=skip-build";
  const pin = isClassic ? "yarn@1[.]" : "yarn@([2-9]|1[0-9])";
  return { name: "yarn", lockFile, installArgs, pin };
}

/** What runs a program of an installed package. npx refuses a project whose `devEngines` name another package manager. */
export function packageRunner(): string {
  return { npm: "npx", pnpm: "pnpm exec", yarn: "yarn" }[packageManager().name];
}
