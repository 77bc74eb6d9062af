/** Removes the containers of a deleted job, including containers of earlier releases. */
import { removeJob } from "../lib/apps/jobs.ts";
import { withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(withClientEngine(removeJob));
