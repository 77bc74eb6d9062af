/** Sends the events that a stack declares for changes of its members. */
import type { Engine } from "../../docker/engine.ts";
import type { Stored } from "../../docker/storedEngines.ts";
import type { Member } from "../../serf/members.ts";
import { hashOf } from "../containers/description.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import { withAgent, type View, viewFrom } from "./views.ts";
import { printNote } from "../../host/printable.ts";

export interface MemberEventsInput {
  readonly events: readonly DeclaredEvent[];
  readonly sender: Stored<View>;
  readonly members: readonly Member[];
  /** Changes whenever a member is recreated or restarted. */
  readonly incarnations: readonly string[];
}

/** Stored for the next run: a hash of the members. */
export interface MemberEventsResult {
  readonly digest: string;
}

/** Sends the events, unless the members match the previous result, in which case only the event list has changed. */
export async function sendEvents(
  engine: Engine,
  input: MemberEventsInput,
  previous: Partial<MemberEventsResult>,
): Promise<MemberEventsResult> {
  const { events, incarnations, members } = input;
  const sender = viewFrom(input.sender, engine);
  const digest = hashOf([members, incarnations]);
  if (previous.digest === digest) return { digest };
  for (const { name, payload, coalesce } of events) {
    await withAgent(sender, (agent) => agent.event(name, Buffer.from(payload), coalesce));
    printNote(`Event ${name} was sent through ${sender.name}.`);
  }
  return { digest };
}
