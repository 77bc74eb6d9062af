// Loaded before the program and its helper scripts, which an old Node.js would reject with a syntax error.
import { existsSync } from "node:fs";

// The compiled package has no TypeScript, and checks the version itself.
export const isTypeScript = existsSync(new URL("../pulumi/packageFolder.ts", import.meta.url));

if (isTypeScript && !process.features.typescript) {
  console.error(
    `error: This project needs Node.js 22.18 or newer, which runs TypeScript, but Pulumi found ${process.version} on the ` +
      'PATH. Install a newer one, or select the one that setup installs: eval "$(npm run --silent setup -- --env)"',
  );
  // This exit code tells Pulumi that the program has already reported its error.
  process.exit(32);
}
