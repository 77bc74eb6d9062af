/** Counts which members have answered a query. */
import { UserError } from "../../lib/host/errors.ts";
import { onOneLine } from "../../lib/host/printable.ts";
import { withoutSuffix } from "../../lib/naming/names.ts";
import type { QueryRecord } from "../../lib/serf/messages.ts";

export class QueryTally {
  readonly #members: Set<string>;
  readonly #acknowledged = new Set<string>();
  readonly #answered = new Set<string>();
  readonly #silent: ReadonlySet<string>;

  /**
   * @param members the names of the query's recipients.
   * @param silent members without event handlers, which acknowledge a query but never answer. They count only if there
   * are no other recipients.
   */
  constructor(members: readonly string[], silent: readonly string[] = []) {
    const answering = members.filter((name) => !silent.includes(name));
    this.#members = new Set(answering.length > 0 ? answering : members);
    this.#silent = new Set(answering.length > 0 ? silent : []);
  }

  add({ type, from }: QueryRecord): void {
    if (type !== "response" && this.#silent.has(from)) return;
    // A member that joined after the query was sent may answer it as well.
    this.#members.add(from);
    // The answer may arrive before the acknowledgement, and implies it.
    this.#acknowledged.add(from);
    if (type === "response") this.#answered.add(from);
  }

  get isComplete(): boolean {
    return this.#answered.size === this.#members.size;
  }

  get unanswered(): string[] {
    return [...this.#members].filter((name) => !this.#answered.has(name));
  }

  summary(seconds: number) {
    return {
      answered: this.#answered.size,
      members: this.#members.size,
      acknowledged: this.#acknowledged.size,
      seconds: Number(seconds.toFixed(2)),
    };
  }

  sentence(seconds: number): string {
    const { answered, members, acknowledged } = this.summary(seconds);
    return `${answered} of ${members} members answered in ${seconds.toFixed(2)} s, ${acknowledged} acknowledged.`;
  }

  /** Undefined when enough members have answered. */
  shortfall(expected: number | "all"): string | undefined {
    const silent = this.unanswered.filter((name) => !mayLackHandlers(name));
    const wanted = expected === "all" ? Math.max(this.#answered.size + silent.length, 1) : expected;
    if (this.#answered.size >= wanted) return undefined;
    return (
      `${this.#answered.size} answered, --expect ${expected} requires ${wanted}` +
      (silent.length > 0 ? `; no answer from ${silent.map(onOneLine).join(", ")}.` : ".")
    );
  }
}

/** Nothing shows whether the advertised host agent of another stack is a process, without handlers. So its answer is awaited, but not required. */
function mayLackHandlers(member: string): boolean {
  const name = withoutSuffix(member);
  return name !== member && name.endsWith("-host");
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
