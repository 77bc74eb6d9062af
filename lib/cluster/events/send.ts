/** The last step for the declared events: it confirms that all members have run them, and sends the changed ones to everybody else. */
import type { Engine } from "../../docker/engine.ts";
import { engineFrom, type Stored } from "../../docker/storedEngines.ts";
import { onOneLine, printNote } from "../../output/printable.ts";
import { summarizeNames } from "../../serf/members.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import { poll } from "../../system/poll.ts";
import { hashOf } from "../containers/description.ts";
import { type ContainerView, withAgent } from "../membership/views.ts";
import type { Addressee } from "../results/relay.ts";
import { describeState, EventStates, hasFailed, hasSucceeded, type KnownState } from "./states.ts";

export interface MemberEventsInput {
  readonly events: readonly (DeclaredEvent & {
    /** Those that have a handler for it. */
    readonly groups: readonly string[];
  })[];
  /** The agent that sends them, from whose container all members can be reached. */
  readonly sender: Stored<ContainerView>;
  readonly members: readonly (Addressee & { readonly group: string })[];
  /** Seconds in which the handlers of a new member must have run. */
  readonly timeout: number;
  /** Not read: a member that is replaced makes Pulumi run the step again. */
  readonly revision: string;
}

/** What has been sent, which the next run gets. */
export interface SentEvents {
  /** With a hash of all payloads of each name, so that the last of them stays the last. */
  readonly events?: readonly { readonly name: string; readonly payloads: string }[];
}

/** @throws Error with the members' own words, unless all that have a handler have succeeded. */
export async function sendEvents(
  only: Engine,
  { events, members, timeout, sender: stored }: MemberEventsInput,
  sent: SentEvents,
): Promise<SentEvents> {
  const sender = { ...stored, engine: engineFrom(stored.engine, only) };
  const membersFor = (wanted: MemberEventsInput["events"]) =>
    members.filter(({ group }) => wanted.some(({ groups }) => groups.includes(group)));
  const byName = Map.groupBy(events, ({ name }) => name);
  const record = [...byName].map(([name, named]) => ({
    name,
    payloads: hashOf(named.map(({ payload }) => payload)),
  }));
  const changed = record.filter(({ name, payloads }) =>
    (sent.events ?? []).every((other) => other.name !== name || other.payloads !== payloads),
  );
  const states = new EventStates(sender);
  try {
    await awaitSuccess(states, membersFor(events), timeout);
    for (const event of events)
      if (changed.some(({ name }) => name === event.name))
        await sendToOthers(sender, event, states, membersFor([event]));
  } finally {
    await states.close();
  }
  for (const { name } of changed) {
    const names = membersFor(byName.get(name)!).map((member) => member.name);
    const result = names.length > 0 ? `has succeeded on ${summarizeNames(names)}` : "was sent";
    printNote(onOneLine(`The event ${name} ${result}.`));
  }
  return { events: record };
}

async function awaitSuccess(
  states: EventStates,
  members: readonly Addressee[],
  timeout: number,
): Promise<void> {
  // A handler of a new member may have failed only because the rest of the stack was not there yet.
  await states.read(members, { action: "repeat" });
  const isOver = (state: KnownState) => hasFailed(state) || Boolean(state?.Outdated);
  const found = await poll(() => states.read(members), {
    until: (all) => all.every((state) => hasSucceeded(state) || isOver(state)),
    timeout: timeout * 1000,
    interval: 100,
  });
  const failures = members
    .map(({ name }, index) => ({ name, state: found[index] }))
    .filter(({ state }) => !hasSucceeded(state));
  if (failures.length === 0) return;
  const lines = [...Map.groupBy(failures, ({ state }) => describeState(state))].map(
    ([text, alike]) => `${onOneLine(summarizeNames(alike.map(({ name }) => name)))}: ${text}.`,
  );
  throw new Error(
    `The declared events have not succeeded on ${failures.length} of the ${members.length} members with a handler ` +
      `for them. The next \`up\` runs them again there.\n${lines.join("\n")}`,
  );
}

/** Serf cannot leave members out, so the stack's own are told the event's time. One that misses this only runs it again. */
async function sendToOthers(
  sender: ContainerView,
  { name, payload, coalesce }: DeclaredEvent,
  states: EventStates,
  own: readonly Addressee[],
): Promise<void> {
  await withAgent(sender, async (agent) => {
    const [{ from }] = await agent.withLamportTime("event", () => Promise.resolve());
    await states.read(own, { action: "skip", event: `user:${name}`, from });
    await agent.event(name, Buffer.from(payload), coalesce);
  });
}
