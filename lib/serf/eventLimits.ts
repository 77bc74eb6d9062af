/**
 * Serf's limits for events and queries, checked before they are sent.
 *
 * Sources: `UserEvent` and `Query` in https://github.com/hashicorp/serf/blob/v0.11.0/serf/serf.go, the messages in
 * `messages.go` there.
 */
import type { AgentOptions } from "./config.ts";
import type { Query } from "./messages.ts";

/** The longest encodings of numbers of 64, 32 and 16 bits. */
const [int64, int32, int16] = [9, 5, 3];

/** The type of a message or filter, which precedes it, and numbers below 128. */
const oneByte = 1;

/** Serf's defaults in bytes, by key of its configuration. */
const defaultLimits = {
  user_event_size_limit: 512,
  query_size_limit: 1024,
  query_response_size_limit: 1024,
};

/**
 * The validation errors of an event, as sentences. Numbers that grow with the cluster's clock are counted at their
 * maximum length, so that a valid event stays valid.
 *
 * @param options those of the agent that sends the event.
 */
export function eventErrors(event: Content, options: AgentOptions = {}): string[] {
  return validate("event", event, eventSize(event), "user_event_size_limit", options);
}

/**
 * The bytes that one gossip packet has for a message: memberlist's UDPBufferSize, less its headers and the encryption.
 * Serf accepts a larger message if its limit is raised, but never gossips it.
 */
const gossipLimit = 1366;

/** A warning for an event that members get only with their next state sync; undefined for any other. */
export function eventWarning(event: Content): string | undefined {
  const size = eventSize(event);
  if (size <= gossipLimit) return undefined;
  return `The event takes ${size} bytes, but a gossip packet holds ${gossipLimit}, so it can take minutes to reach all members.`;
}

function eventSize(event: Content): number {
  return oneByte + packedMap({ LTime: int64, ...contentOf(event), CC: oneByte });
}

/** Like {@link eventErrors}, for a query by the member `from`; its filters count as well. */
export function queryErrors(
  query: Query & { readonly from: string },
  options: AgentOptions = {},
): string[] {
  const { from, nodes = [], tags = {} } = query;
  const filters = [
    ...(nodes.length > 0 ? [packedList(nodes.map((node) => packed(node)))] : []),
    ...Object.entries(tags).map(([tag, expression]) =>
      packedMap({ Tag: packed(tag), Expr: packed(expression) }),
    ),
  ].map((length) => packed(oneByte + length));
  const message = {
    LTime: int64,
    ID: int32,
    Addr: packed(16),
    Port: int16,
    SourceNode: packed(from),
    Filters: packedList(filters),
    Flags: oneByte,
    RelayFactor: oneByte,
    Timeout: int64,
    ...contentOf(query),
  };
  const size = oneByte + packedMap(message);
  const errors = validate("query", query, size, "query_size_limit", options);
  if (errors.length > 0 || size <= gossipLimit) return errors;
  return [
    `The query takes ${size} bytes, but must fit into a gossip packet of ${gossipLimit} to reach any other member, ` +
      "whatever query_size_limit allows. Shorten its payload.",
  ];
}

/**
 * Why Serf does not send a member's response of this many bytes; undefined if it does.
 *
 * @param configuredLimit 0 for the default.
 */
export function responseError(
  member: string,
  bytes: number,
  configuredLimit: number,
): string | undefined {
  const limit = configuredLimit || defaultLimits.query_response_size_limit;
  const message = {
    LTime: int64,
    ID: int32,
    From: packed(member),
    Flags: oneByte,
    Payload: packed(bytes),
  };
  if (oneByte + packedMap(message) <= limit) return undefined;
  return (
    `its handler printed at least ${bytes} bytes, but a response can have ${limit} with Serf's header; ` +
    "the setting agent.query_response_size_limit raises that"
  );
}

type Content = Pick<Query, "name" | "payload">;

function contentOf({ name, payload }: Content) {
  return { Name: packed(name), Payload: packed(payload.length) };
}

/** The bytes of a list or map whose items have these lengths. */
export function packedList(items: readonly number[]): number {
  const header = items.length < 16 ? 1 : 3;
  return items.reduce((sum, length) => sum + length, header);
}

/** The bytes of a map from the fields' names to values of these lengths. */
function packedMap(fields: Readonly<Record<string, number>>): number {
  const entries = Object.entries(fields).map(([name, length]) => packed(name) + length);
  return packedList(entries);
}

function validate(
  kind: string,
  { name, payload }: Content,
  size: number,
  key: keyof typeof defaultLimits,
  options: AgentOptions,
): string[] {
  const limit = Number(options[key] ?? defaultLimits[key]);
  const errors = [];
  if (name === "") {
    errors.push(`The ${kind}'s name must have at least one character, but is empty.`);
  }
  // The prefix of Serf's own queries. Events must not use it either, to avoid confusion.
  if (name.startsWith("_serf")) {
    errors.push(`The ${kind}'s name is "${name}", but names that begin with _serf are Serf's own.`);
  }
  if (size > limit) {
    const nameBytes = Buffer.byteLength(name);
    errors.push(
      `The ${kind} takes ${size} bytes, Serf allows ${limit}: ${nameBytes} for its name, ${payload.length} for its ` +
        `payload and up to ${size - nameBytes - payload.length} that Serf adds. The setting agent.${key} raises the limit.`,
    );
  }
  return errors;
}

// Lengths in MessagePack as Serf encodes it between agents: in the old format, which has no strings with a length of
// one byte.
// Source: `encodeStringBytes` and `writeContainerLen` in
// https://github.com/hashicorp/go-msgpack/blob/v2.1.5/codec/msgpack.go

/** The bytes of a string, or of binary data of a given length, including the header. */
export function packed(content: string | number): number {
  const length = typeof content === "string" ? Buffer.byteLength(content) : content;
  return length + (length < 32 ? 1 : 3);
}
