/** Fails if the group proxy cannot work on a Docker host. */
import { checkProxyImage } from "../lib/apps/groupProxy.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(checkProxyImage);
