/** The last step of a destroy: removes what a killed `up` has created but not recorded. */
import { runWithStdinInput } from "../lib/host/program.ts";
import { removeUnrecorded } from "../lib/cluster/teardown/teardown.ts";

await runWithStdinInput(removeUnrecorded);
