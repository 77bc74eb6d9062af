/** Gives the services of a Swarm the login to the registry from which nodes pull their images. */
import { answerInput } from "../lib/host/program.ts";
import { passLogin } from "../lib/cluster/swarm/inventory.ts";

await answerInput(passLogin);
