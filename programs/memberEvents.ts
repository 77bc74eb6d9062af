/** Confirms that the members have run the declared events, sends the changed ones to all others, and prints what has been sent. */
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/events/send.ts";

await runWithStdinInput((engine, input: MemberEventsInput) =>
  sendEvents(engine, input, lastResult({})),
);
