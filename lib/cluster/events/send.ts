/** The last step for the declared events: it confirms that all members have run them, and sends the changed ones to everybody else. */
import type { Engine } from "../../docker/engine.ts";
import { runningAgentContainers } from "../../docker/found.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { engineFrom, enginesFrom, type Stored } from "../../docker/storedEngines.ts";
import type { Labels } from "../../naming/labels.ts";
import { onOneLine, printNote } from "../../output/printable.ts";
import { rpcPort } from "../../serf/config.ts";
import { withoutGuests } from "../../serf/guests.ts";
import { summarizeNames } from "../../output/names.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import { mapParallel } from "../../system/run.ts";
import { hashOf } from "../containers/description.ts";
import { agentContainersOn } from "../containers/lifecycle.ts";
import { type ContainerView, membersSeenBy, withAgent } from "../membership/views.ts";
import { foundMember } from "../results/addressees.ts";
import type { Addressee } from "../results/relay.ts";
import { withEvents } from "./declared.ts";
import { type GroupEvents } from "../plan/events.ts";
import {
  describeState,
  type EventMember,
  EventStates,
  hasFailed,
  hasSucceeded,
  type KnownState,
} from "./states.ts";
import { budgetOf, type MaxUnavailable, quarterOf } from "../../settings/maxUnavailable.ts";
import { pollAloud } from "../../output/waits.ts";

export interface MemberEventsInput {
  readonly events: readonly DeclaredEvent[];
  readonly groups: readonly GroupEvents[];
  /** The agent that sends them, from whose container all members can be reached. */
  readonly sender: Stored<ContainerView>;
  readonly members: readonly (Addressee & { readonly group: string })[];
  /** Patterns for the names of the members that may not be containers of this stack. */
  readonly others: readonly string[];
  /** Empty for a stack without that setting. */
  readonly engines: readonly NamedEngine[];
  readonly labels: Labels;
  /** For services, which have no rollout that would restore a payload. Default: the members are containers. */
  readonly swarm?: { readonly maxUnavailable: MaxUnavailable };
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
  input: MemberEventsInput,
  sent: SentEvents,
): Promise<SentEvents> {
  const { events, swarm, timeout } = input;
  const sender = { ...input.sender, engine: engineFrom(input.sender.engine, only) };
  const members = input.members.map((member) => withEvents(member, input.groups));
  const membersFor = (wanted: readonly DeclaredEvent[]) =>
    members.filter(({ events: own = [] }) =>
      own.some(({ name }) => wanted.some((event) => event.name === name)),
    );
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
    if (swarm) await restorePayloads(states, membersFor(events), swarm.maxUnavailable, timeout);
    await awaitSuccess(states, membersFor(events), timeout);
    const leaving = changed.length > 0 ? await findLeaving(only, sender, input) : [];
    for (const event of events)
      if (changed.some(({ name }) => name === event.name))
        await sendToOthers(sender, event, states, [...membersFor([event]), ...leaving]);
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

/** Runs the declared events again where a sent one has undone them, and stops at the first failure. */
async function restorePayloads(
  states: EventStates,
  members: MemberEventsInput["members"],
  maxUnavailable: MaxUnavailable,
  timeout: number,
): Promise<void> {
  const found = await states.read(members);
  const undone = members.filter((_, index) => found[index]?.WasSent);
  const restore = async (member: Addressee) => {
    await states.read([member], { action: "take" });
    await awaitSuccess(states, [member], timeout);
  };
  if (maxUnavailable !== "auto") {
    await mapParallel(undone, budgetOf(maxUnavailable), restore);
    return;
  }
  for (const [group, all] of Map.groupBy(members, ({ group }) => group)) {
    const [first, ...rest] = undone.filter((member) => member.group === group);
    if (first !== undefined) await restore(first);
    await mapParallel(rest, quarterOf(all.length), restore);
  }
}

/** The members that are no longer declared, which Pulumi deletes last. Some are known only to the cluster, or only to Docker. */
async function findLeaving(
  only: Engine,
  sender: ContainerView,
  { engines, labels, members, others }: MemberEventsInput,
): Promise<EventMember[]> {
  const containers = await agentContainersOn(enginesFrom(engines, only), labels);
  const seen = withoutGuests(await membersSeenBy(sender), others)
    .filter(({ status }) => status === "alive")
    .map(({ name, address }) => ({ name, address: `${address}:${rpcPort}` }));
  const declared = new Set(members.map(({ name }) => name));
  return [...runningAgentContainers(containers).map(foundMember), ...seen].filter(
    ({ name }) => !declared.has(name),
  );
}

async function awaitSuccess(
  states: EventStates,
  members: readonly Addressee[],
  timeout: number,
): Promise<void> {
  // A handler of a new member may have failed only because the rest of the stack was not there yet.
  await states.read(members, { action: "repeat" });
  const isOver = (state: KnownState) => hasFailed(state) || Boolean(state?.Outdated);
  const found = await pollAloud(() => states.read(members), {
    waitsFor: (all) =>
      members.flatMap(({ name }, index) =>
        hasSucceeded(all[index]) ? [] : [[name, describeState(all[index])] as const],
      ),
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
  own: readonly EventMember[],
): Promise<void> {
  await withAgent(sender, async (agent) => {
    const [{ from }] = await agent.withLamportTime("event", () => Promise.resolve());
    await states.read(own, { action: "skip", event: `user:${name}`, from });
    await agent.event(name, Buffer.from(payload), coalesce);
  });
}
