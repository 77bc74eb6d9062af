/** A client of Serf's RPC. */
import type { Duplex } from "node:stream";
import { RpcConnection, type RpcOptions } from "./connection.ts";
import type { Member } from "./members.ts";
import {
  clockFrom,
  type Coordinate,
  coordinateFrom,
  eventFrom,
  type KeyCommand,
  type KeyList,
  keyListFrom,
  membersFrom,
  type Query,
  queryRecordFrom,
} from "./messages.ts";

/** Seconds; longer than Serf's own default timeout of a query, for any number of members. */
const longestQuery = 60;

/** Milliseconds between liveness checks of a stream's agent. */
const heartbeat = 10_000;

/** The Lamport times from `from` to before `to`. That is one time, unless another event arrived in the same moment. */
export interface LamportRange {
  readonly from: number;
  readonly to: number;
}

type RawQuery = Omit<Query, "payload"> & { readonly payload: Uint8Array | null };

export class SerfRpc extends RpcConnection {
  /** @throws RpcError when the agent does not answer, uses another version or refuses the token. */
  static async open(stream: Duplex, options: RpcOptions): Promise<SerfRpc> {
    const rpc = new SerfRpc(stream, options);
    const { token } = options;
    try {
      await rpc.request("handshake", { Version: 1 });
      if (token !== undefined) await rpc.request("auth", { AuthKey: token });
      return rpc;
    } catch (error) {
      await rpc.close();
      throw error;
    }
  }

  async event(name: string, payload: Uint8Array, coalesce: boolean): Promise<void> {
    await this.request("event", { Name: name, Payload: payload, Coalesce: coalesce });
  }

  /**
   * Serf does not say which Lamport time it gives an event or a query, so this reads the clock before and after it.
   * The three requests leave together, and the agent handles them in order.
   */
  async withLamportTime<T>(
    kind: "event" | "query",
    send: () => Promise<T>,
  ): Promise<[LamportRange, T]> {
    const clock = async () =>
      clockFrom(await this.request("stats", undefined, { body: "unless refused" }), kind);
    const [from, result, to] = await Promise.all([clock(), send(), clock()]);
    return [{ from, to }, result];
  }

  /**
   * The members whose tags match, sorted by name. A missing tag counts as empty.
   *
   * @param tags regular expressions (https://golang.org/s/re2syntax), each of which must match the whole value of
   *   its tag. Serf closes the connection if one is invalid. Default: none.
   */
  async members(tags: Readonly<Record<string, string>> = {}, timeout?: number): Promise<Member[]> {
    const body = { Tags: tags, Status: "", Name: "" };
    return membersFrom(
      await this.request("members-filtered", body, { body: "unless refused" }, timeout),
    );
  }

  /** A member's network coordinate; undefined until the agent has learned it. */
  async coordinate(member: string): Promise<Coordinate | undefined> {
    const expected = { body: "unless refused" } as const;
    return coordinateFrom(await this.request("get-coordinate", { Node: member }, expected));
  }

  /**
   * Makes the agent exchange its state with the members at these addresses, one after the other.
   *
   * @param replays whether the agent still accepts earlier events afterwards. Otherwise it ignores them for good, even those that
   *   it is missing because of a partition.
   * @param timeout milliseconds. The agent keeps trying after the timeout.
   * @returns how many members answered.
   */
  async join(addresses: readonly string[], replays: boolean, timeout?: number): Promise<number> {
    const body = { Existing: addresses, Replay: replays };
    const answer = await this.request("join", body, { body: "always" }, timeout);
    return (answer as { readonly Num: number }).Num;
  }

  /** Announces a leave on behalf of a member that is gone. The cluster then lists it as left. */
  async forceLeave(name: string): Promise<void> {
    await this.request("force-leave", { Node: name, Prune: false });
  }

  /** Removes a member that has failed or left from the cluster's member list. */
  async forget(name: string): Promise<void> {
    await this.request("force-leave", { Node: name, Prune: true });
  }

  /** The acknowledgements and answers to a query, until Serf stops waiting, which is after the query's own timeout. */
  async *query(query: RawQuery) {
    yield* await this.startQuery(query);
  }

  /** Like {@link query}, but sends it at once. */
  async startQuery(query: RawQuery) {
    const { name, payload, nodes = [], tags = {}, timeout = 0 } = query;
    const body = {
      FilterNodes: nodes,
      FilterTags: tags,
      RequestAck: true,
      RelayFactor: 0,
      // Serf expects nanoseconds.
      Timeout: Math.round(timeout * 1e9),
      Name: name,
      Payload: payload,
    };
    const records = await this.follow(
      "query",
      body,
      (record) => queryRecordFrom(record).type === "done",
    );
    return this.#answers(records, timeout);
  }

  async *#answers(records: AsyncIterable<[record: unknown]>, timeout: number) {
    const limit = (timeout || longestQuery) * 1000 + this.timeout;
    const timeoutMessage = `The ${this.who} did not end the query within ${limit / 1000} s.`;
    const timer = setTimeout(() => this.fail(timeoutMessage), limit);
    try {
      for await (const [record] of records) {
        const answer = queryRecordFrom(record);
        if (answer.type === "done") return;
        // When a query has timed out, Serf may send empty records before the final one.
        if (answer.from !== "") yield answer;
      }
    } finally {
      clearTimeout(timer);
    }
  }

  /** The acknowledgements of the query that `serf reachability` sends, for which no handler runs. */
  ping(seconds: number) {
    return this.query({ name: "_serf_ping", payload: null, timeout: seconds });
  }

  /**
   * Changes the keys of all members. A member that does not answer, or fails, is not an error here.
   *
   * @param members the member count, which determines how long Serf waits for responses.
   */
  changeKeys(command: KeyCommand, key: string, members: number): Promise<KeyList> {
    return this.#askAll(command, { Key: key }, members);
  }

  /** Lists the keys of all members; see {@link changeKeys}. */
  listKeys(members: number): Promise<KeyList> {
    return this.#askAll("list-keys", undefined, members);
  }

  /** The agent answers when all members have answered it, or Serf has stopped waiting for them. */
  async #askAll(command: string, body: object | undefined, members: number): Promise<KeyList> {
    const timeout = queryTime(members) + this.timeout;
    return keyListFrom(await this.request(command, body, { body: "always" }, timeout));
  }

  /** The cluster's events from now on. Ends when the client is closed. */
  async *stream() {
    const records = await this.follow("stream", { Type: "*" });
    // A hanging agent keeps its connection open. "stop" for a stream that does not exist has no effect.
    const ping = () => void this.request("stop", { Stop: 0 }).catch(() => undefined);
    const timer = setInterval(ping, heartbeat);
    try {
      for await (const [record] of records) yield eventFrom(record);
    } finally {
      clearInterval(timer);
    }
  }
}

/**
 * How many milliseconds Serf waits at most for all members to answer a query for which no time is given, such as those
 * about keys. It ends earlier when all have answered.
 *
 * @param profile Default: the slowest.
 *
 * Source: `DefaultQueryTimeout` in https://github.com/hashicorp/serf/blob/v0.11.0/serf/query.go
 */
export function queryTime(members: number, profile = "wan"): number {
  // Agents gossip every 500 ms with the profile `wan`, and at least every 200 ms with the others.
  const [gossipInterval, queryTimeoutMult] = [profile === "wan" ? 500 : 200, 16];
  return gossipInterval * queryTimeoutMult * Math.ceil(Math.log10(members + 1));
}
