/**
 * Pins pnpm or Yarn for the workflows. Without `packageManager` in package.json, Corepack runs the newest pnpm, or
 * Yarn 1, which ignores the options of Yarn 4: it runs install scripts, and rewrites the lock file.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { UserError } from "../../lib/system/errors.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { packageManager } from "../../lib/system/packageManager.ts";
import { run } from "../../lib/system/run.ts";

const besideLockFile = (name: string): string => join(dirname(packageManager().lockFile), name);

/** The line that stops a job before it installs with a version that is not pinned, or does not fit. Empty for npm. */
export function pinCheck(): string {
  const { name, pin } = packageManager();
  if (pin === undefined) return "";
  const manifest = besideLockFile("package.json");
  const error = `packageManager in package.json must name the version of ${name} that wrote the lock file. If that has changed, run init --github --force.`;
  return `grep -Eq '"packageManager": *"${pin}' ${manifest} || { echo "::error::${error}"; exit 1; }\n`;
}

/** The package.json that pins the version in use, by its path. Empty if there is nothing to add. */
export async function pinnedManifest(): Promise<Record<string, string>> {
  const { name, lockFile, pin } = packageManager();
  if (pin === undefined) return {};
  const file = besideLockFile("package.json");
  const text = readFileSync(file, "utf8");
  const manifest = JSON.parse(text) as { readonly packageManager?: string };
  const pinned = manifest.packageManager ?? `${name}@${await versionInUse(name)}`;
  if (!new RegExp(`^${pin}`).test(pinned)) {
    throw new UserError(
      `packageManager in ${file} must name the version of ${name} that wrote ${lockFile}, but is ${manifest.packageManager ?? "not set"}, ` +
        `so nothing was written; add "packageManager": "${name}@VERSION" there.`,
    );
  }
  if (manifest.packageManager !== undefined) return {};
  const indent = /^[ \t]+/m.exec(text)?.[0] ?? 2;
  return { [file]: `${JSON.stringify({ ...manifest, packageManager: pinned }, null, indent)}\n` };
}

/** Empty if it is unknown. pnpm records its version, which need not be the one on the `PATH`. */
async function versionInUse(name: string): Promise<string> {
  if (name === "yarn") return (await run(name, ["--version"]).catch(() => "")).trim();
  const record = readText(besideLockFile("node_modules/.modules.yaml")) ?? "";
  return /packageManager"?: "?pnpm@([\w.-]+)/.exec(record)?.[1] ?? "";
}
