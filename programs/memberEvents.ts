/** Sends events if the members have changed, and prints a hash of them. */
import { answerInput, lastResult } from "../lib/host/program.ts";
import { type MemberEventsInput, sendEvents } from "../lib/cluster/membership/events.ts";

await answerInput((input: MemberEventsInput) => sendEvents(input, lastResult({})));
