/** Sends the declared events that are due, and prints what has been sent. */
import { clientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/events/send.ts";

await runWithStdinInput((input: MemberEventsInput) =>
  sendEvents(clientEngine(), input, lastResult({})),
);
