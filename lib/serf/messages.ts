/**
 * The messages of Serf's RPC. They are in MessagePack: a header, followed by a body for some commands. A malformed
 * message throws a TypeError.
 *
 * Source: https://github.com/hashicorp/serf/blob/v0.11.0/cmd/serf/command/agent/ipc.go
 */
import { Decoder, encode } from "@msgpack/msgpack";
import { SocketAddress } from "node:net";
import { gossipPort } from "./config.ts";
import { compareNames } from "../output/names.ts";
import type { Member } from "./members.ts";

/** Encodes a request. Strings are sent as strings, `Uint8Array` as binary data. */
export function encodeRequest(command: string, seq: number, body?: object): Buffer {
  const header = encode({ Command: command, Seq: seq });
  return Buffer.concat(body === undefined ? [header] : [header, encode(body)]);
}

export function decodeValues(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<unknown, void> {
  // Strings are decoded as bytes, since older encoders do not distinguish strings from binary data.
  return new Decoder({ rawStrings: true }).decodeStream(bytes);
}

type Fields = Readonly<Record<string, unknown>>;

/** The header before each answer and each record. Its error is empty if there was none. */
export function headerFrom(value: unknown) {
  const { Seq: seq, Error: error } = fields(value, "a header");
  if (typeof seq !== "number") throw new TypeError("a header has no sequence number");
  return { seq, error: text(error) };
}

/** The members in an answer, sorted by name. */
export function membersFrom(body: unknown): Member[] {
  const members = memberList(fields(body, "a list of members")["Members"]);
  return members.sort((a, b) => compareNames(a.name, b.name));
}

/** The Lamport time that the next event or query gets, from the answer to `stats`. */
export function clockFrom(body: unknown, kind: "event" | "query"): number {
  const section = fields(fields(body, "statistics")["serf"], "statistics");
  return Number(text(section[`${kind}_time`]));
}

/** A member's network coordinate, in seconds. The distance between two coordinates estimates the round-trip time. */
export interface Coordinate {
  readonly place: number[];
  /** The latency between the member and the network core. */
  readonly height: number;
  /** Corrects the error of previous estimates. */
  readonly adjustment: number;
}

/** Undefined if the agent has no coordinate for the member. */
export function coordinateFrom(body: unknown): Coordinate | undefined {
  const { Ok: isKnown, Coord: coordinate } = fields(body, "a coordinate");
  if (isKnown !== true) return undefined;
  const { Vec, Height, Adjustment } = fields(coordinate, "a coordinate");
  return { place: Vec as number[], height: Number(Height), adjustment: Number(Adjustment) };
}

/**
 * The estimated round-trip time between two members, in milliseconds.
 *
 * Source: `DistanceTo` in https://github.com/hashicorp/serf/blob/v0.11.0/coordinate/coordinate.go
 */
export function roundTrip(first: Coordinate, second: Coordinate): number {
  const distance = Math.hypot(
    ...first.place.map((value, axis) => value - (second.place[axis] ?? 0)),
  );
  const seconds = distance + first.height + second.height;
  const adjusted = seconds + first.adjustment + second.adjustment;
  return (adjusted > 0 ? adjusted : seconds) * 1000;
}

/** A command that all members carry out on a gossip key. */
export type KeyCommand = "install-key" | "use-key" | "remove-key";

export type KeyList = Readonly<ReturnType<typeof keyListFrom>>;

export function keyListFrom(body: unknown) {
  const { NumNodes, NumResp, Messages, Keys } = fields(body, "a list of keys");
  const replies = Object.entries((Messages ?? {}) as Fields);
  const results = replies.map(([member, message]) => ({ member, error: text(message) }));
  return {
    members: Number(NumNodes),
    answered: Number(NumResp),
    /** The members that failed, with their error messages. */
    failures: results.filter(({ error }) => error !== ""),
    /** The number of members that have a key, by key; empty unless the keys were listed. */
    keys: new Map(Object.entries((Keys ?? {}) as Readonly<Record<string, number>>)),
  };
}

export type SerfEvent = MemberEvent | PayloadEvent;

const memberEventTypes = [
  "member-join",
  "member-leave",
  "member-failed",
  "member-update",
  "member-reap",
] as const;

interface MemberEvent {
  readonly type: (typeof memberEventTypes)[number];
  readonly members: Member[];
  readonly name?: never;
  readonly payload?: never;
  readonly lamport?: never;
}

interface PayloadEvent {
  readonly type: "user" | "query";
  readonly name: string;
  readonly payload: Uint8Array;
  readonly lamport: number;
  readonly members?: never;
}

export function eventFrom(record: unknown): SerfEvent {
  const { Event, Members, Name, Payload, LTime } = fields(record, "an event");
  const type = oneOf([...memberEventTypes, "user", "query"], Event, "an event");
  return type === "user" || type === "query"
    ? { type, name: text(Name), payload: bytes(Payload), lamport: Number(LTime) }
    : { type, members: memberList(Members) };
}

export interface Query {
  readonly name: string;
  readonly payload: Uint8Array;
  /** The names of the target members. Default: all. */
  readonly nodes?: readonly string[];
  /** Regular expressions by tag; each must match a part of the tag's value. Default: none. */
  readonly tags?: Readonly<Record<string, string>>;
  /** Seconds that Serf waits for answers. Default: calculated by Serf from the number of members. */
  readonly timeout?: number | undefined;
}

export function queryRecordFrom(record: unknown) {
  const { Type, From, Payload } = fields(record, "a query's record");
  return {
    /** `ack`: a member has received the query; `response`: a member responds; `done`: Serf has stopped waiting. */
    type: oneOf(["ack", "response", "done"], Type, "a record of a query"),
    /** The member's name; empty for `done`. */
    from: text(From),
    payload: bytes(Payload),
  };
}

export type QueryRecord = Readonly<ReturnType<typeof queryRecordFrom>>;

/** Formats an address of 4 or 16 bytes; Go stores IPv4 addresses in either form. Empty for other lengths. */
export function addressFrom(address: Uint8Array): string {
  if (address.length === 4) return address.join(".");
  if (address.length !== 16) return "";
  const groups = Buffer.from(address).toString("hex").match(/.{4}/g)!.join(":");
  const formatted = new SocketAddress({ address: groups, family: "ipv6" }).address;
  return formatted.replace(/^::ffff:(?=.*\.)/, "");
}

function memberList(list: unknown): Member[] {
  return ((list ?? []) as unknown[]).map((item) => {
    const member = fields(item, "a member");
    const { Port: port } = member;
    const tags = Object.entries((member["Tags"] ?? {}) as Fields);
    return {
      name: text(member["Name"]),
      address: addressFrom(bytes(member["Addr"])),
      ...(typeof port === "number" && port !== gossipPort && { port }),
      status: text(member["Status"]) as Member["status"],
      tags: Object.fromEntries(tags.map(([key, value]) => [key, text(value)])),
    };
  });
}

function fields(value: unknown, what: string): Fields {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Fields;
  throw new TypeError(`${what} was expected, but received ${JSON.stringify(value)}`);
}

function oneOf<const Type extends string>(
  types: readonly Type[],
  value: unknown,
  what: string,
): Type {
  const type = types.find((known) => known === text(value));
  if (type === undefined) throw new TypeError(`${what} has the unknown type "${text(value)}"`);
  return type;
}

/** A copy, because the decoder returns a view of its buffer. Go encodes a nil slice as null. */
function bytes(value: unknown): Uint8Array {
  return value instanceof Uint8Array ? new Uint8Array(value) : new Uint8Array();
}

function text(value: unknown): string {
  return Buffer.from(bytes(value)).toString();
}
