/** Removes the containers of a deleted job, including containers of earlier releases. */
import { removeJob } from "../lib/apps/jobs.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput(removeJob);
