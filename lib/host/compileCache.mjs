// Preloaded so that modules load faster, above all by reusing compiled TypeScript. See test/bench/README.md for measurements.
import module from "node:module";
import { join } from "node:path";
import { isTypeScript } from "./nodeVersion.mjs";

// Not Node.js's default cache, which is in a folder that all users of the host can write to: a user who can write
// compiled code decides what is executed.
module.enableCompileCache(join(import.meta.dirname, "..", "..", "node_modules", ".cache", "serf"));

const ownFolders = ["lib", "cli", "components", "programs"].map(
  (name) => new URL(`../../${name}/`, import.meta.url).href,
);

/**
 * For each import, Node.js looks for the file, for links, and for the nearest package.json, which takes a quarter of a
 * command's start. Our own modules name each other by their exact paths, so they need none of that.
 *
 * @type {import("node:module").ResolveHookSync}
 */
function resolveOwnModule(specifier, context, next) {
  const { parentURL = "" } = context;
  const isOwn =
    /^\.\.?\/.*\.ts$/.test(specifier) && ownFolders.some((url) => parentURL.startsWith(url));
  if (!isOwn) return next(specifier, context);
  const url = new URL(specifier, parentURL).href;
  return { url, format: "module-typescript", shortCircuit: true };
}

if (isTypeScript) module.registerHooks({ resolve: resolveOwnModule });
