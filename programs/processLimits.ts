/** Limits the number of processes and threads in containers. */
import { limitProcesses } from "../lib/cluster/containers/lifecycle.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(limitProcesses);
