/** Limits the number of processes and threads in containers. */
import { limitProcesses } from "../lib/cluster/containers/lifecycle.ts";
import { answerInput } from "../lib/host/program.ts";

await answerInput(limitProcesses);
