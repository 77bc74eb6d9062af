/** Waits until nothing of a stack's deleted services remains on any node of the Swarm. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { waitForRemoval } from "../lib/cluster/swarm/inventory.ts";

await runWithStdinInput(waitForRemoval);
