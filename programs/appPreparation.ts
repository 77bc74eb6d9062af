/** Creates the volumes of an app's new containers, and updates a job's files in them. */
import { prepareApp } from "../lib/apps/preparation.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(prepareApp);
