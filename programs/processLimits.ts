/** Limits the number of processes and threads in containers. */
import { limitProcesses } from "../lib/cluster/containers/processLimit.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(limitProcesses);
