/** Creates the volumes of an app's new containers, and prints whether its image has a shell. */
import { prepareApp } from "../lib/apps/preparation.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput(prepareApp);
