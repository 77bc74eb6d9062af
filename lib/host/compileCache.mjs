// Preloaded so that the next run reuses compiled code, mostly TypeScript. See test/bench/README.md for measurements.
import module from "node:module";
import { join } from "node:path";
import "./nodeVersion.mjs";

// Not Node.js's default cache, which is in a folder that all users of the host can write to: a user who can write
// compiled code decides what is executed.
module.enableCompileCache(join(import.meta.dirname, "..", "..", "node_modules", ".cache", "serf"));
