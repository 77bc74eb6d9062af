import { joinerName } from "../naming/names.ts";
import type { ImageChoice } from "../serf/image.ts";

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
