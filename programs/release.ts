/** Runs a release in a worker, which finishes it or rolls it back if Pulumi is interrupted. */
import { extname, join } from "node:path";
import { runWorker } from "../lib/system/worker.ts";

const worker = join(import.meta.dirname, `releaseWorker${extname(import.meta.filename)}`);
process.exitCode = await runWorker(worker);
