/** `event --wait`: sends an event, and reports what each member's handlers have done with it. */
import { upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { onOneLine, print, printNote } from "../../lib/output/printable.ts";
import { summarizeNames } from "../../lib/output/names.ts";
import type { Agent } from "../stack/agents.ts";
import type { Stack } from "../stack/state.ts";
import {
  collectOutcomes,
  describeOutcome,
  type Outcome,
  outcomeJson,
} from "../../lib/cluster/results/outcomes.ts";
import { findRecipients } from "./recipients.ts";
import { Relay, type Sent } from "../../lib/cluster/results/relay.ts";

/**
 * @param timeout in seconds.
 * @returns the exit code.
 */
export async function sendAndWait(
  target: Stack,
  agent: Agent,
  send: () => Promise<Sent>,
  { timeout, json }: { readonly timeout: number; readonly json: boolean },
): Promise<number> {
  const { own, others, relay: container } = await findRecipients(target, agent);
  const relay = await Relay.open(target.engine, container).catch((error: unknown) => {
    throw new UserError(
      `Nothing was sent, because ${container} cannot collect the results (${(error as Error).message}). ` +
        `If it runs an earlier version, upgrade it with ${upCommand(target.stack)}.`,
    );
  });
  try {
    const outcomes = await collectOutcomes(relay, await send(), own, timeout * 1000);
    const has = (status: Outcome["status"]) =>
      outcomes.filter((outcome) => outcome.status === status).length;
    // An event that nobody handles most likely has a mistyped name.
    const succeeded = has("succeeded") > 0 && has("succeeded") + has("no handler") === own.length;
    if (json)
      print(JSON.stringify({ succeeded, members: outcomes.map(outcomeJson), notAsked: others }));
    else printOutcomes(outcomes, others);
    if (has("no handler") === own.length)
      printNote("No member has a handler for this event; see the setting handlers.");
    if (outcomes.some(({ isOpen, status }) => isOpen && status !== "superseded"))
      printNote(`Waited for ${timeout} s; --timeout sets that time.`);
    return succeeded ? 0 : 1;
  } finally {
    relay.close();
  }
}

function printOutcomes(outcomes: readonly Outcome[], others: readonly string[]): void {
  const width = Math.max(...outcomes.map(({ member }) => member.length));
  for (const outcome of outcomes)
    print(`${onOneLine(outcome.member).padEnd(width)}  ${describeOutcome(outcome)}`);
  const counts = [...Map.groupBy(outcomes, ({ status }) => status)].map(
    ([status, { length }]) => `${status}: ${length}`,
  );
  print(`Members: ${outcomes.length}, ${counts.sort().join(", ")}.`);
  if (others.length > 0)
    print(`Not asked, since they are not of this stack: ${onOneLine(summarizeNames(others))}.`);
}
