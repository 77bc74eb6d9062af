/**
 * How a job installs the project's packages. Without a version, Corepack runs the newest pnpm, or Yarn 1, which ignores
 * the options of Yarn 4: it runs install scripts, and rewrites the lock file.
 */
import { dirname, join } from "node:path";
import { UserError } from "../../lib/system/errors.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { packageManager } from "../../lib/system/packageManager.ts";
import { run } from "../../lib/system/run.ts";

/** Runs the version that `packageManager` in package.json names, or else the one in use. Corepack comes with Node.js 24. */
export async function installScript(): Promise<string> {
  const { name, lockFile, installArgs, pin } = packageManager();
  if (pin === undefined) return `${name} ${installArgs}`;
  const file = join(dirname(lockFile), "package.json");
  const manifest = JSON.parse(readText(file) ?? "{}") as { readonly packageManager?: string };
  const declared = manifest.packageManager;
  const pinned = declared ?? `${name}@${await versionInUse(name, dirname(lockFile))}`;
  const rule = `packageManager in ${file} must name the version of ${name} that wrote ${lockFile}`;
  if (!new RegExp(`^${pin}`).test(pinned)) {
    throw new UserError(
      `${rule}, but is ${declared ?? "not set"}, so nothing was written; add "packageManager": "${name}@VERSION" there, and install again.`,
    );
  }
  // Adding the field would outdate the lock file, in which a current pnpm records it.
  if (declared === undefined) return `corepack ${pinned} ${installArgs}`;
  const stop = `echo "::error::${rule}. If that has changed, run init --github --force."; exit 1`;
  return `grep -Eq '"packageManager": *"${pin}' ${file} || { ${stop}; }\ncorepack ${name} ${installArgs}`;
}

/** Empty if it is unknown. pnpm records its version, which need not be the one on the `PATH`. */
async function versionInUse(name: string, folder: string): Promise<string> {
  if (name === "yarn") return (await run(name, ["--version"]).catch(() => "")).trim();
  const record = readText(join(folder, "node_modules/.modules.yaml")) ?? "";
  return /packageManager"?: "?pnpm@([\w.-]+)/.exec(record)?.[1] ?? "";
}
