/** Checks that an agent starts in a new image before any member is replaced. Fails with the tail of the agent's log. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { checkImage } from "../lib/cluster/imageChecks/imageCheck.ts";

await runWithStdinInput(checkImage);
