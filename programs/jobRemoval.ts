/** Removes the containers of a job that has been taken out, also of earlier releases. */
import { removeJob } from "../lib/apps/jobs.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput(removeJob);
