/** Checks that Pulumi finds what it needs in a project that has installed this package. */
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { UserError } from "../../lib/system/errors.ts";

/** The version of a package that the project's own code can import; undefined if there is none. */
function versionOf(name: string): string | undefined {
  try {
    const manifest: unknown = createRequire(resolve("index.js"))(`${name}/package.json`);
    return (manifest as { readonly version: string }).version;
  } catch {
    return undefined;
  }
}

/** @throws UserError with the commands that complete the installation. */
export function requireInstallation(): void {
  // npx also runs a package that it has only downloaded.
  if (versionOf("serf-cluster") === undefined) {
    throw new UserError(
      "serf-cluster is not installed in this folder, so nothing was written; install it with `npm install` first.",
    );
  }
  if (versionOf("@pulumi/pulumi") !== undefined) return;
  const typescript = versionOf("typescript") ?? "";
  if (!(Number.parseInt(typescript) >= 7)) {
    throw new UserError(
      "Pulumi needs @pulumi/pulumi in this project's own node_modules, so nothing was written; add it with your package manager.",
    );
  }
  throw new UserError(
    `Pulumi's SDK does not accept this project's TypeScript ${typescript}, so npm has installed it where Pulumi does not look. ` +
      "The stack needs no TypeScript. Nothing was written; run these commands, and then this one again:\n" +
      "  npm pkg set 'overrides.@pulumi/pulumi.typescript=$typescript'\n" +
      "  npm install @pulumi/pulumi",
  );
}
