/** Gives the services of a Swarm the login to the registry from which nodes pull their images. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { updateRegistryAuth } from "../lib/cluster/swarm/inventory.ts";

await runWithStdinInput(updateRegistryAuth);
