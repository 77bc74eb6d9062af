/** `leave` lets one member leave. `dissolve`, which only state formats 1 and 2 use, lets all members leave at once. */
import { prepareDestroy } from "../lib/apps/teardown.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { leaveWithPermit } from "../lib/cluster/rollout/leave.ts";
import {
  removeAllAgents,
  type StoredTeardownInput,
  teardownInputFrom,
} from "../lib/cluster/teardown/teardown.ts";

await runWithStdinInput({
  leave: leaveWithPermit,
  dissolve: (engine, input: StoredTeardownInput) =>
    removeAllAgents(teardownInputFrom(input, engine), prepareDestroy),
});
