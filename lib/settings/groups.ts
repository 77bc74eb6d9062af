import { joinerName } from "../naming/names.ts";
import type { AgentOptions } from "../serf/config.ts";
import type { ImageChoice } from "../serf/image.ts";
import type { Handler, HandlerOverrides } from "./handlers.ts";
import type { Workload } from "./program/workload.ts";
import { type Form, matching } from "./values/reader.ts";

/** The name of a group or a network, which becomes a part of container names and host names. */
export const shortName: Form<string> = {
  allowed: "lower-case letters, digits and dashes, beginning with a letter, at most 16 characters",
  parse: matching(/^[a-z][a-z0-9-]{0,15}$/),
};

/** A group of joiners with the same configuration. */
export interface JoinerGroup {
  /** Also the value of the tag `role` of its members, and part of their names. */
  readonly name: string;
  readonly count: number;
  /** Additional tags of its members, without `role`. Default: none. */
  readonly tags: Readonly<Record<string, string>>;
  /** The settings of its image that differ from the stack's. Default: none. */
  readonly image: Partial<ImageChoice>;
  /** The labels that a node of a Swarm must have to run its members. Default: none. */
  readonly on: Readonly<Record<string, string>>;
  /** How its handlers differ from the stack's. Default: not at all. */
  readonly handlers?: HandlerOverrides;
  /** The keys of Serf's configuration that differ from the stack's. Default: none. */
  readonly agent?: AgentOptions;
  /** The user's program that runs in each member's container. Default: only the agent runs there. */
  readonly workload?: Workload;
}

/** The settings that a group can override, as the stack has them. */
interface GroupDefaults {
  readonly groups: readonly JoinerGroup[];
  readonly handlers: readonly Handler[];
  readonly agent: AgentOptions;
}

/**
 * The handlers of a group's members, sorted by name.
 *
 * @param name of a group of joiners, `seed` or `host`.
 */
export function handlersOf({ groups, handlers }: GroupDefaults, name: string): Handler[] {
  const overrides = groups.find((group) => group.name === name)?.handlers ?? {};
  const byName = { ...Object.fromEntries(handlers.map((each) => [each.name, each])), ...overrides };
  return Object.keys(byName)
    .sort()
    .map((handler) => byName[handler]!)
    .filter((handler) => handler !== false);
}

/** Like {@link handlersOf}, for the setting `agent`. Undefined instead of an empty map, which existing states lack. */
export function agentOptionsOf(
  { groups, agent }: GroupDefaults,
  name: string,
): AgentOptions | undefined {
  const options = { ...agent, ...groups.find((group) => group.name === name)?.agent };
  const keys = Object.keys(options).sort();
  return keys.length === 0
    ? undefined
    : Object.fromEntries(keys.map((key) => [key, options[key]!]));
}

/** The group of the setting `joiners`. */
export const defaultGroup = "joiner";

/** The maximum number of joiners in a stack: a Linux bridge has 1024 ports. */
export const maxJoiners = 1000;

export function joinerNames(groups: readonly JoinerGroup[], prefix: string): string[] {
  return groups.flatMap(({ name, count }) =>
    Array.from({ length: count }, (_, position) => joinerName(prefix, name, position + 1)),
  );
}

/** Includes the seed and the host, which has an address on the bridge even without an agent. */
export function agentsOnHost(groups: readonly JoinerGroup[]): number {
  return groups.reduce((sum, { count }) => sum + count, 2);
}
