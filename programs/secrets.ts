/** Prints a new secret, a gossip key or an RPC token. */
import { newKey } from "../lib/serf/keyring.ts";

console.log(newKey());
