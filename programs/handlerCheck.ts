/** Checks that an image has the scripts and interpreters of its handlers before any member is changed. */
import { checkHandlers } from "../lib/cluster/imageChecks/handlerCheck.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(checkHandlers);
