/** Sends the events that a stack declares, and waits until their handlers have succeeded. */
import type { Engine } from "../../docker/engine.ts";
import { engineFrom, type Stored } from "../../docker/storedEngines.ts";
import { onOneLine, printNote } from "../../output/printable.ts";
import { type Member, summarizeNames } from "../../serf/members.ts";
import { type ContainerView, synchronize, withAgent } from "../membership/views.ts";
import { collectOutcomes, describeOutcome, type Outcome } from "../results/outcomes.ts";
import { type Addressee, Relay } from "../results/relay.ts";
import { type EventsRecord, type PlannedEvent, reasonToSend } from "./record.ts";

/** A member that can run handlers. */
export interface HandlingMember extends Addressee {
  readonly group: string;
  readonly gossip: Pick<Member, "address" | "port">;
}

export interface MemberEventsInput {
  readonly events: readonly PlannedEvent[];
  /** The agent that sends them, from whose container all members can be reached. */
  readonly sender: Stored<ContainerView>;
  readonly members: readonly HandlingMember[];
  /** The result, which the next run gets. */
  readonly record: EventsRecord;
}

/** Milliseconds after which gossip has given up on an event. */
const gossipTime = 5000;

/** @throws Error with the members' results, at the first event that has not succeeded on all that have a handler. */
export async function sendEvents(
  only: Engine,
  { events, members, record, sender: stored }: MemberEventsInput,
  sent: Partial<EventsRecord>,
): Promise<EventsRecord> {
  const sender = { ...stored, engine: engineFrom(stored.engine, only) };
  for (const event of events.filter(({ name }) => reasonToSend(name, sent, record))) {
    const recipients = members.filter(({ group }) => Object.hasOwn(event.handlers, group));
    let failures = await deliver(sender, event, recipients);
    // A member skips the events of the second in which its event clock leaps, as it does at a first contact.
    if (failures.length > 0 && failures.every(wasSkipped))
      failures = await deliver(sender, event, recipients);
    const subject = `Event ${onOneLine(event.name)}`;
    if (failures.length > 0)
      throw new Error(
        `${subject} has not succeeded on ${failures.length} of the ${recipients.length} members with a handler for it. ` +
          `The next \`up\` sends it again.\n${describeFailures(failures)}`,
      );
    const result =
      recipients.length === 0
        ? "no member has a handler for it"
        : `it has succeeded on ${onOneLine(summarizeNames(recipients.map(({ name }) => name)))}`;
    printNote(`${subject} was sent through ${sender.name}; ${result}.`);
  }
  return record;
}

/** @returns the outcomes of the recipients on which the event has not succeeded. */
async function deliver(
  sender: ContainerView,
  { name, payload: text, coalesce, timeout }: PlannedEvent,
  recipients: readonly HandlingMember[],
): Promise<Outcome[]> {
  const payload = Buffer.from(text);
  const [times] = await withAgent(sender, (agent) =>
    agent.withLamportTime("event", () => agent.event(name, payload, coalesce)),
  );
  if (recipients.length === 0) return [];
  const sent = { event: `user:${name}`, payload, ...times };
  const relay = await Relay.open(sender.engine, sender.name);
  try {
    const early = await collectOutcomes(relay, sent, recipients, gossipTime);
    const awaited = recipients.filter((_, index) => early[index]!.isOpen);
    // Gossip may miss a member, and carries no large event. A state sync has both.
    const missed = recipients.filter((_, index) => early[index]!.answer?.Runs?.[0] === undefined);
    await synchronize(
      sender,
      missed.filter((member) => awaited.includes(member)).map(({ gossip }) => gossip),
    );
    const late = await collectOutcomes(relay, sent, awaited, timeout * 1000);
    const outcomes = [...early.filter(({ isOpen }) => !isOpen), ...late];
    return outcomes.filter(({ status }) => status !== "succeeded");
  } finally {
    relay.close();
  }
}

function wasSkipped({ answer }: Outcome): boolean {
  return answer?.Runs?.some(({ State }) => State === "skipped") ?? false;
}

function describeFailures(failures: readonly Outcome[]): string {
  const paragraphs = [...Map.groupBy(failures, describeOutcome)].map(
    ([text, alike]) => `${onOneLine(summarizeNames(alike.map(({ member }) => member)))}: ${text}`,
  );
  return paragraphs.join("\n");
}
