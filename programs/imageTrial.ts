/** Checks that an agent starts in a new image before any member is replaced. Fails with the tail of the agent's log. */
import { runWithStdinInput } from "../lib/host/program.ts";
import { checkImage } from "../lib/cluster/membership/imageCheck.ts";

await runWithStdinInput(checkImage);
