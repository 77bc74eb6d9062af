/** Checks that Pulumi finds what it needs in a project that has installed this package. */
import { readFileSync } from "node:fs";
import { UserError } from "../../lib/system/errors.ts";
import { findUpwards, packageManager } from "../../lib/system/packageManager.ts";

/** Looks where Pulumi does. Node.js also follows NODE_PATH, in which pnpm lists the dependencies of dependencies. */
export function installedFolder(name: string): string | undefined {
  return findUpwards([`node_modules/${name}`]);
}

/** @throws UserError with the commands that complete the installation. */
export function requireInstallation(): void {
  const { name: manager } = packageManager();
  // npx also runs a package that it has only downloaded.
  if (installedFolder("serf-cluster") === undefined) {
    const advice = manager === "yarn" ? ", with `nodeLinker: node-modules` in .yarnrc.yml" : "";
    throw new UserError(
      `serf-cluster is not installed in this folder, so nothing was written; install it with \`${manager} install\` first${advice}.`,
    );
  }
  if (installedFolder("@pulumi/pulumi") !== undefined) return;
  const typescript = versionOf("typescript");
  if (manager !== "npm" || !(Number.parseInt(typescript) >= 7)) {
    throw new UserError(
      `Pulumi needs its SDK in this project's own node_modules, so nothing was written; run \`${manager} add @pulumi/pulumi\`.`,
    );
  }
  throw new UserError(
    `Pulumi's SDK does not accept this project's TypeScript ${typescript}, so npm has installed it where Pulumi does not look. ` +
      "The stack needs no TypeScript. Nothing was written; run these commands, and then this one again:\n" +
      "  npm pkg set 'overrides.@pulumi/pulumi.typescript=$typescript'\n" +
      "  npm install @pulumi/pulumi",
  );
}

/** Empty if the package is not installed. */
function versionOf(name: string): string {
  const file = findUpwards([`node_modules/${name}/package.json`]);
  return file ? (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version : "";
}
