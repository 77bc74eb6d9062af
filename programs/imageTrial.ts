/** Checks that an agent starts in a new image before any member is replaced. Fails with the tail of the agent's log. */
import { withClientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { checkImage } from "../lib/cluster/imageChecks/imageCheck.ts";

await runWithStdinInput(withClientEngine(checkImage));
