/** Waits until no node of the Swarm has anything of a stack's services, which have been deleted. */
import { answerInput } from "../lib/host/program.ts";
import { waitForRemoval } from "../lib/cluster/swarm/inventory.ts";

await answerInput(waitForRemoval);
