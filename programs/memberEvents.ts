/** Sends events if the members have changed, and prints a hash of them. */
import { runWithStdinInput, lastResult } from "../lib/host/program.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/membership/events.ts";

await runWithStdinInput((input: MemberEventsInput) => sendEvents(input, lastResult({})));
