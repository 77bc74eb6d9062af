/** The last step of a destroy: removes what a killed `up` has created but not recorded. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import {
  removeUnrecorded,
  type StoredTeardownInput,
  teardownInputFrom,
} from "../lib/cluster/teardown/teardown.ts";

await runWithStdinInput((engine, input: StoredTeardownInput) =>
  removeUnrecorded(teardownInputFrom(input, engine)),
);
