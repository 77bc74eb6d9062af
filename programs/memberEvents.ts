/** Sends the declared events that are due, and prints what has been sent. */
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/events/send.ts";

await runWithStdinInput((engine, input: MemberEventsInput) =>
  sendEvents(engine, input, lastResult({})),
);
