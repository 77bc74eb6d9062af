/** Removes the containers of a deleted job, also those of its previous versions. */
import { removeJob } from "../lib/apps/jobs.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(removeJob);
