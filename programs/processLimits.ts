/** Limits the number of processes and threads in containers. */
import { limitProcesses } from "../lib/cluster/containers/lifecycle.ts";
import { withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(withClientEngine(limitProcesses));
