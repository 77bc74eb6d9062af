/** Decides from Serf's records and from the members' results who has answered a query, and why the others have not. */
import {
  describeOutcome,
  initialOutcome,
  nextOutcome,
  type Outcome,
  type Recipient,
} from "../../lib/cluster/results/outcomes.ts";
import type { Reply } from "../../lib/cluster/results/relay.ts";
import { UserError } from "../../lib/system/errors.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { responseError } from "../../lib/serf/eventLimits.ts";
import { summarizeNames } from "../../lib/output/names.ts";
import type { QueryRecord } from "../../lib/serf/messages.ts";
import type { Recipients } from "./recipients.ts";

export class QueryTally {
  readonly #own: readonly Recipient[];
  readonly #nodes: readonly string[];
  readonly #outcomes = new Map<string, Outcome>();
  readonly #acknowledged = new Set<string>();
  readonly #responded = new Set<string>();

  /** @param nodes the members that the query names. Default: none. */
  constructor({ own, others }: Pick<Recipients, "own" | "others">, nodes: readonly string[] = []) {
    this.#own = own;
    this.#nodes = nodes;
    for (const member of own) this.#outcomes.set(member.name, initialOutcome(member));
    for (const member of others)
      this.#outcomes.set(member, unasked(member, "it is not of this stack"));
  }

  add({ type, from }: QueryRecord): void {
    // A member that joined after the query was sent may answer it as well.
    if (!this.#outcomes.has(from)) this.#outcomes.set(from, unasked(from, "it has just joined"));
    // The response may arrive before the acknowledgement, and implies it.
    this.#acknowledged.add(from);
    if (type === "response") this.#responded.add(from);
  }

  addReply(member: string, reply: Reply): void {
    this.#outcomes.set(member, nextOutcome(this.#outcomes.get(member)!, reply));
  }

  giveUpAsking(cause: string): void {
    for (const { name } of this.open)
      this.#outcomes.set(name, unasked(name, `the members could not be asked why (${cause})`));
  }

  /** The members whose result can still change. */
  get open(): Recipient[] {
    return this.#own.filter(({ name }) => this.#outcomes.get(name)!.isOpen);
  }

  get hasHandlers(): boolean {
    return [...this.#outcomes.values()].some(({ status }) => status !== "no handler");
  }

  /** Whether no result and no response is still to come. */
  get isSettled(): boolean {
    const isDown = (member: string) =>
      this.#own.some(({ name, absence }) => name === member && absence !== undefined);
    const mayRespond = ({ member, status, answer }: Outcome) =>
      answer
        ? answer.Runs?.some(
            ({ Size }) => Size > 0 && !responseError(member, Size, answer.ResponseLimit),
          )
        : status !== "no handler" && !isDown(member);
    return [...this.#outcomes.values()].every(
      (outcome) => !outcome.isOpen && (this.#responded.has(outcome.member) || !mayRespond(outcome)),
    );
  }

  /** Of several handlers, one may respond while another fails. That is no answer. */
  #hasAnswered({ member, status, answer }: Outcome): boolean {
    return this.#responded.has(member) && (!answer?.Runs?.length || status === "succeeded");
  }

  /** Members without a handler count only if none has one. */
  get #counted(): Outcome[] {
    const hasHandlers = this.hasHandlers;
    return [...this.#outcomes.values()].filter(
      (outcome) => outcome.status !== "no handler" || !hasHandlers || this.#hasAnswered(outcome),
    );
  }

  get unanswered(): Outcome[] {
    return this.#counted.filter((outcome) => !this.#hasAnswered(outcome)).map(withReason);
  }

  summary(seconds: number) {
    const counted = this.#counted;
    return {
      answered: counted.filter((outcome) => this.#hasAnswered(outcome)).length,
      members: counted.length,
      acknowledged: counted.filter(({ member }) => this.#acknowledged.has(member)).length,
      seconds: Number(seconds.toFixed(2)),
    };
  }

  sentence(seconds: number): string {
    const { answered, members, acknowledged } = this.summary(seconds);
    return `${answered} of ${members} members answered in ${seconds.toFixed(2)} s, ${acknowledged} acknowledged.`;
  }

  /** One paragraph for all members that have not answered for the same reason. */
  reasons(): string[] {
    return [...Map.groupBy(this.unanswered, describeOutcome)].map(
      ([text, alike]) => `${onOneLine(summarizeNames(alike.map(({ member }) => member)))}: ${text}`,
    );
  }

  /** Undefined when enough members have answered. Nothing shows whether members of others have a handler, so `all` needs only those that are named. */
  shortfall(expected: number | "all"): string | undefined {
    const { answered } = this.summary(0);
    const required = new Set([...this.#own.map(({ name }) => name), ...this.#nodes]);
    const silent = this.unanswered.map(({ member }) => member).filter((name) => required.has(name));
    const wanted = expected === "all" ? Math.max(answered + silent.length, 1) : expected;
    if (answered >= wanted) return undefined;
    return (
      `${answered} answered, --expect ${expected} requires ${wanted}` +
      (silent.length > 0 ? `; no answer from ${silent.map(onOneLine).join(", ")}.` : ".")
    );
  }
}

function unasked(member: string, reason: string): Outcome {
  return { member, status: "no answer", reason };
}

/** Serf cannot withdraw a query, and gossips it to members that return. So only a member's own result says that it is over. */
function withReason(outcome: Outcome): Outcome {
  const { member, status, reason, answer, isOpen } = outcome;
  const because = (reason: string) => ({ ...outcome, status: "no answer", reason }) as const;
  const mayRun = "the query may still run there";
  if (status === "no handler" || answer?.Runs?.some(({ State }) => State === "running"))
    return outcome;
  // Serf does not coalesce queries.
  if (status === "superseded") return because(`it has no record of this query; ${mayRun}`);
  if (isOpen || !answer) return { ...outcome, reason: `${reason!}; ${mayRun}` };
  if (status !== "succeeded") return outcome;
  const run = answer.Runs!.find(({ Size }) => Size > 0);
  if (run === undefined) return because("its handler succeeded, but printed nothing");
  return because(
    responseError(member, run.Size, answer.ResponseLimit) ??
      `handler ${run.Handler} took ${run.Seconds.toFixed(1)} s, and its response was late or lost`,
  );
}

export function expectationFrom(text: string): number | "all" {
  if (text === "all") return text;
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new UserError(`--expect must be a whole number or "all", but is "${text}".`);
}

export function timeoutFrom(text: string): number {
  const seconds = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (seconds > 0 && seconds <= 3600) return seconds;
  throw new UserError(
    `--timeout must be a number of seconds above 0 and up to 3600, but is "${text}".`,
  );
}
