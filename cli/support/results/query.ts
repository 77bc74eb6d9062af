/** Finds out why members have not answered a query. */
import { onOneLine } from "../../../lib/host/printable.ts";
import { responseError } from "../../../lib/serf/eventLimits.ts";
import { summarizeNames } from "../../../lib/serf/members.ts";
import type { Agent } from "../agents.ts";
import type { Stack } from "../stack/state.ts";
import {
  collectOutcomes,
  describeOutcome,
  type Outcome,
} from "../../../lib/cluster/results/outcomes.ts";
import { findRecipients } from "./recipients.ts";
import { Relay, type Sent } from "../../../lib/cluster/results/relay.ts";

/** Milliseconds; enough to ask again after a lost datagram. */
const timeout = 1500;

/** Never fails, since the query's own result stands without the reasons. */
export async function explainSilence(
  target: Stack,
  agent: Agent,
  sent: Sent,
  members: readonly string[],
): Promise<Outcome[]> {
  if (members.length === 0) return [];
  const unknown = (reason: string) => (member: string) =>
    ({ member, status: "no answer", reason }) as const;
  let relay: Relay | undefined;
  try {
    const recipients = await findRecipients(target, agent);
    const own = recipients.own.filter(({ name }) => members.includes(name));
    const others = members.filter((member) => !own.some(({ name }) => name === member));
    relay = await Relay.open(target.engine, recipients.relay);
    const outcomes = await collectOutcomes(relay, sent, own, timeout, ({ answer }) =>
      Boolean(answer),
    );
    return [
      ...outcomes.map(withoutResponse),
      ...others.map(unknown("it is not of this stack, so it was not asked why")),
    ];
  } catch (error) {
    return members.map(unknown(`the members could not be asked why (${(error as Error).message})`));
  } finally {
    relay?.close();
  }
}

/** The stack's members that a query has left out because they are down, for those who expect an answer from all. */
export async function describeUnasked(
  target: Stack,
  agent: Agent,
  asked: readonly string[],
): Promise<string[]> {
  const { own } = await findRecipients(target, agent);
  return own
    .filter(({ name, absence }) => absence !== undefined && !asked.includes(name))
    .map(({ name, absence }) => `warning: ${onOneLine(name)} was not asked, since ${absence!}.`);
}

/** The outcome of a member whose response has not arrived. */
function withoutResponse(outcome: Outcome): Outcome {
  const { member, status, answer } = outcome;
  const because = (reason: string) => ({ ...outcome, status: "no answer", reason }) as const;
  // Serf does not coalesce queries.
  if (status === "superseded") return because("it has no record of this query");
  if (status !== "succeeded") return outcome;
  const run = answer!.Runs!.find(({ Size }) => Size > 0);
  if (run === undefined) return because("its handler printed nothing");
  return because(
    responseError(member, run.Size, answer!.ResponseLimit) ??
      `handler ${run.Handler} took ${run.Seconds.toFixed(1)} s, and its response was late or lost; --timeout waits longer`,
  );
}

/** One paragraph for all members with the same reason. */
export function describeSilence(outcomes: readonly Outcome[]): string[] {
  return [...Map.groupBy(outcomes, describeOutcome)].map(
    ([text, alike]) => `${onOneLine(summarizeNames(alike.map(({ member }) => member)))}: ${text}`,
  );
}
