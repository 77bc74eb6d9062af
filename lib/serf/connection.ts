/** Sends requests to Serf's RPC and receives the answers over one connection; rpc.ts has the commands. */
import { EventEmitter, on } from "node:events";
import type { Duplex } from "node:stream";
import { onOneLine } from "../output/printable.ts";
import { decodeValues, encodeRequest, headerFrom } from "./messages.ts";

/** An agent refused a request, did not answer in time, or closed the connection. The message is a sentence. */
export class RpcError extends Error {
  override readonly name = "RpcError";
}

export interface RpcOptions {
  /** The agent's member name, for messages. */
  readonly name: string;
  /** The token in the agent's `rpc_auth`. Default: none. */
  readonly token?: string | undefined;
  /** Timeout of a request in milliseconds. Default: 10,000. */
  readonly timeout?: number | undefined;
  /** Closes the connection when aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** What follows the header of an answer. */
interface Following {
  /** Whether a body follows: `always` means even if the header has an error. Default: no body. */
  readonly body?: "always" | "unless refused";
  /** Emits each `record` that follows with its own header, then `end` or `error`. Default: no records. */
  readonly records?: EventEmitter;
  /** Whether no record follows this one. Default: records follow for as long as the connection lasts. */
  readonly isLast?: ((record: unknown) => boolean) | undefined;
}

interface Exchange extends Following {
  readonly answer: PromiseWithResolvers<unknown>;
  isAnswered: boolean;
}

export class RpcConnection {
  readonly who: string;
  readonly timeout: number;
  readonly #stream: Duplex;
  readonly #exchanges = new Map<number, Exchange>();
  #seq = 0;
  #failure: RpcError | undefined;

  /** @param stream is owned by the connection from then on. */
  constructor(stream: Duplex, { name, timeout = 10_000, signal }: RpcOptions) {
    this.#stream = stream;
    this.who = `agent of ${name}`;
    this.timeout = timeout;
    const abort = () => void this.close();
    signal?.addEventListener("abort", abort);
    stream.once("close", () => signal?.removeEventListener("abort", abort));
    // The reader handles errors as well, but not those after its end.
    stream.on("error", () => undefined);
    void this.#read();
    if (signal?.aborted) abort();
  }

  /** Whether the connection is unusable: either side closed it, or a request timed out. */
  get isOver(): boolean {
    return this.#failure !== undefined;
  }

  /**
   * @returns the body of the answer; undefined if there is none.
   * @throws RpcError when the agent refuses, does not answer in time or has closed the connection. After the last
   *   two the connection is unusable.
   */
  async request(
    command: string,
    body: object | undefined,
    following: Following = {},
    timeout = this.timeout,
  ): Promise<unknown> {
    if (this.#failure) throw this.#failure;
    const seq = ++this.#seq;
    const answer = Promise.withResolvers<unknown>();
    this.#exchanges.set(seq, { ...following, answer, isAnswered: false });
    this.#stream.write(encodeRequest(command, seq, body));
    const timeoutMessage = `The ${this.who} did not answer within ${timeout / 1000} s.`;
    const timer = setTimeout(() => this.fail(timeoutMessage), timeout);
    try {
      return await answer.promise;
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Sends a request whose response is followed by records. All received records can be read before the final end or
   * error. Throws like {@link request}.
   */
  async follow(
    command: string,
    body: object,
    isLast?: Following["isLast"],
  ): Promise<AsyncIterable<[record: unknown]>> {
    const records = new EventEmitter();
    // Without this listener, an error emitted after the last reader has gone would crash the process.
    records.on("error", () => undefined);
    const iterator = on(records, "record", { close: ["end"] });
    await this.request(command, body, { records, isLast });
    return iterator as AsyncIterable<[unknown]>;
  }

  /** Closes the connection. Pending requests are rejected, and streams end. */
  async close(): Promise<void> {
    this.#settle(new RpcError(`The connection to the ${this.who} was closed.`), true);
    if (this.#stream.closed) return;
    this.#stream.end();
    const timer = setTimeout(() => this.#stream.destroy(), 2000);
    await new Promise((resolve) => this.#stream.once("close", resolve));
    clearTimeout(timer);
  }

  /** Closes the connection after a failure: the next answer could not be assigned to a request. */
  fail(message: string): void {
    this.#settle(new RpcError(message), false);
    this.#stream.destroy();
  }

  async #read(): Promise<void> {
    try {
      const values = decodeValues(this.#stream);
      for await (const header of values) await this.#receive(header, values);
      this.fail(`The ${this.who} closed the connection.`);
    } catch (error) {
      const reason = (error as Error).message.replace(/\.$/, "");
      const summary =
        error instanceof TypeError
          ? `The ${this.who} does not speak Serf's RPC`
          : `The connection to the ${this.who} failed`;
      this.fail(`${summary}: ${reason}.`);
    }
  }

  /** @param values begin with the body or the record, if one follows the header. */
  async #receive(header: unknown, values: AsyncGenerator<unknown, void>): Promise<void> {
    const { seq, error } = headerFrom(header);
    const exchange = this.#exchanges.get(seq);
    if (exchange === undefined)
      throw new TypeError(`received an answer to the unknown request ${seq}`);
    const { answer, body, isAnswered, records, isLast } = exchange;
    if (error !== "" && body !== "always") {
      this.#exchanges.delete(seq);
      answer.reject(new RpcError(`The ${this.who} refused: ${onOneLine(error)}.`));
      return;
    }
    const { value, done } = body || isAnswered ? await values.next() : { value: undefined };
    if (done) return;
    if (isAnswered) records?.emit("record", value);
    else answer.resolve(value);
    exchange.isAnswered = true;
    if (records === undefined || (isAnswered && isLast?.(value))) this.#exchanges.delete(seq);
  }

  #settle(failure: RpcError, isDeliberate: boolean): void {
    if (this.#failure) return;
    this.#failure = failure;
    for (const { answer, records } of this.#exchanges.values()) {
      // Callers that wait for an answer get the rejection; answered requests must not cause an unhandled one.
      answer.promise.catch(() => undefined);
      answer.reject(failure);
      records?.emit(isDeliberate ? "end" : "error", failure);
    }
  }
}
