/** Creates a member's own volumes, and takes its ports and its data from the containers that have them. */
import { withReleaseLock } from "../lib/apps/release/lock.ts";
import {
  type MemberPreparationInput,
  prepareMember,
} from "../lib/cluster/containers/preparation.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { requestStop } from "../lib/cluster/rollout/stopRequests.ts";

await runWithStdinInput((engine, input: MemberPreparationInput) =>
  prepareMember(engine, input, withReleaseLock, (name) =>
    requestStop({ labels: input.labels, name, inTurnOf: input.claims?.member }),
  ),
);
