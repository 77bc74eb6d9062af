/** Limits the number of processes and threads in containers. */
import { limitProcesses } from "../lib/cluster/containers/lifecycle.ts";
import { runWithStdinInput } from "../lib/host/program.ts";

await runWithStdinInput(limitProcesses);
