/** Sends the events that a stack declares for changes of its members. */
import type { Member } from "../../serf/members.ts";
import { hashOf } from "../containers/description.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import { ask, type View } from "./views.ts";
import { tell } from "../../host/printable.ts";

export interface MemberEventsInput {
  readonly events: readonly DeclaredEvent[];
  readonly sender: View;
  readonly members: readonly Member[];
  /** Changes whenever a member is recreated or restarted. */
  readonly incarnations: readonly string[];
}

/** What is remembered until the next time: a hash of the members. */
export interface MemberEventsResult {
  readonly digest: string;
}

/** Sends the events, unless the members are those of the earlier result: then only the list of events has changed. */
export async function sendEvents(
  input: MemberEventsInput,
  earlier: Partial<MemberEventsResult>,
): Promise<MemberEventsResult> {
  const { events, incarnations, members, sender } = input;
  const digest = hashOf([members, incarnations]);
  if (earlier.digest === digest) return { digest };
  for (const { name, payload, coalesce } of events) {
    await ask(sender, (agent) => agent.event(name, Buffer.from(payload), coalesce));
    tell(`Event ${name} was sent through ${sender.name}.`);
  }
  return { digest };
}
