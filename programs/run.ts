/**
 * Runs a helper script of this folder from a project that has this package installed, so that no file path is stored in
 * that project's state.
 *
 *     node -e "import('serf-cluster/run')" PROGRAM ARGS…
 */
import "../lib/host/compileCache.mjs";
import { extname } from "node:path";

const [name = "", ...args] = process.argv.slice(1);
// As if the script had been started directly.
process.argv = [process.execPath, name, ...args];
await import(`./${name}${extname(import.meta.filename)}`);
