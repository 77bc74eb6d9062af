/** Decides from the members' replies what has happened to an event or a query. */
import { poll } from "../../system/poll.ts";
import { onOneLine, quoted } from "../../output/printable.ts";
import type { Addressee, Relay, Reply, Run, Sent } from "./relay.ts";

export interface Recipient extends Addressee {
  /** Why the member cannot have had the event. Default: it runs. */
  readonly absence?: string;
  /** Whether it is the host agent's process, which has no handlers. Default: no. */
  readonly isProcess?: boolean;
  /** The group in its container's labels. Default: unknown. */
  readonly group?: string | undefined;
}

/** `--json` prints the status as it is. */
type Status = "succeeded" | "failed" | "timed out" | "superseded" | "no handler" | "no answer";

export interface Outcome {
  readonly member: string;
  readonly status: Status;
  /** Default: the status says it all. */
  readonly reason?: string;
  /** Whether asking again may give another outcome. Default: no. */
  readonly isOpen?: boolean;
  readonly answer?: Reply["Answer"];
}

/** Milliseconds for which an event can follow a later one: Serf holds it back for up to 3 s, and gossip has no order. */
const overtakeTime = 4000;

/** Asks until no outcome is open, or until the timeout in milliseconds. */
export async function collectOutcomes(
  relay: Pick<Relay, "ask">,
  sent: Sent,
  recipients: readonly Recipient[],
  timeout: number,
): Promise<Outcome[]> {
  const outcomes = new Map(recipients.map((member) => [member, initialOutcome(member)]));
  const supersededAt = new Map<Recipient, number>();
  const isAwaited = (member: Recipient) => {
    const outcome = outcomes.get(member)!;
    const isOvertaken = Date.now() - (supersededAt.get(member) ?? Infinity) > overtakeTime;
    return outcome.isOpen && !(outcome.status === "superseded" && isOvertaken);
  };
  const askAwaited = async () => {
    const asked = recipients.filter(isAwaited);
    for (const [index, reply] of (await relay.ask(sent, asked)).entries()) {
      const member = asked[index]!;
      const outcome = nextOutcome(outcomes.get(member)!, reply);
      outcomes.set(member, outcome);
      if (outcome.status === "superseded" && !supersededAt.has(member))
        supersededAt.set(member, Date.now());
    }
  };
  await poll(askAwaited, { until: () => !recipients.some(isAwaited), timeout, interval: 200 });
  return [...outcomes.values()];
}

export function initialOutcome({ name: member, absence, isProcess }: Recipient): Outcome {
  if (absence !== undefined) return { member, status: "no answer", reason: absence };
  return isProcess
    ? { member, status: "no handler" }
    : { member, status: "no answer", isOpen: true };
}

export function nextOutcome(previous: Outcome, reply: Reply): Outcome {
  const outcome = { member: previous.member, ...outcomeOf(reply), answer: reply.Answer };
  // A lost datagram does not undo what the member has said before.
  return reply.Answer || !outcome.isOpen || !previous.answer ? outcome : previous;
}

function outcomeOf({ Answer: answer, Error: error }: Reply): Omit<Outcome, "member"> {
  const waiting = (reason: string) => ({ status: "no answer", reason, isOpen: true }) as const;
  if (error === "connection refused")
    return {
      status: "no answer",
      reason: "it has stopped, or runs an earlier version until the next `up`",
    };
  if (answer === null) return waiting(`it cannot be reached (${error})`);
  const runs = answer.Runs ?? [];
  const running = runs.find(({ State }) => State === "running");
  const missing = answer.Handlers?.find((name) => !runs.some(({ Handler }) => Handler === name));
  const failed = runs.find(({ State }) => State !== "succeeded" && State !== "running");
  if (failed) return { ...failureOf(failed), isOpen: (running ?? missing) !== undefined };
  if (running) return waiting(`handler ${running.Handler} is still running`);
  if (missing === undefined) return { status: runs.length > 0 ? "succeeded" : "no handler" };
  if (runs.length > 0 || !answer.HasLater) return waiting(`handler ${missing} has not started yet`);
  return {
    status: "superseded",
    reason: "only a later one of that name was handled",
    isOpen: true,
  };
}

function failureOf({ Handler, State, ExitCode, Seconds }: Run): Pick<Outcome, "status" | "reason"> {
  if (State === "skipped")
    return { status: "no answer", reason: `handler ${Handler} skipped it as a past event` };
  return State === "failed"
    ? { status: State, reason: `handler ${Handler} exited with code ${ExitCode}` }
    : {
        status: "timed out",
        reason: `handler ${Handler} was stopped after ${Seconds.toFixed(0)} s`,
      };
}

function outputOf({ Output }: Run): string {
  return Buffer.from(Output ?? "", "base64").toString();
}

/** For people: a line, and below it the last lines of the handlers that have failed. */
export function describeOutcome({ status, reason, answer }: Outcome): string {
  const outputs = (answer?.Runs ?? []).map(outputOf).filter(Boolean);
  return [
    onOneLine(reason === undefined ? status : `${status}: ${reason}`),
    ...outputs.map(quoted),
  ].join("\n");
}

/** For `--json`. */
export function outcomeJson({ member, status, reason, answer }: Outcome) {
  const handlers = (answer?.Runs ?? []).map((run) => ({
    name: run.Handler,
    status: run.State,
    ...(run.State === "failed" && { exitCode: run.ExitCode }),
    ...(run.Output && { output: outputOf(run) }),
  }));
  return { member, status, reason, handlers };
}
