/** Sends events if the members have changed, and prints a hash of them. */
import { clientEngine } from "../lib/docker/engine.ts";
import { runWithStdinInput, lastResult } from "../lib/cluster/helperScript.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/membership/events.ts";

await runWithStdinInput((input: MemberEventsInput) =>
  sendEvents(clientEngine(), input, lastResult({})),
);
