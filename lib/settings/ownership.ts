/** The settings of a stack's ownership record. */
import { optionalText } from "./values/kinds.ts";
import { matching } from "./values/reader.ts";

/** Converts a `ttl` to seconds; undefined if the string is invalid. */
export function ttlSeconds(text: string): number | undefined {
  const units: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };
  const [, count, unit = ""] = /^([1-9]\d{0,4})([mhd])$/.exec(text) ?? [];
  return count === undefined ? undefined : Number(count) * units[unit]!;
}

export const ownershipSettings = {
  owner: optionalText({
    description: "The owner of the stack, as shown by `npm run stacks`",
    meaning: "the user who first deployed the stack",
    allowed: "at most 64 letters, digits, spaces and characters of . _ @ + -",
    parse: matching(/^[\p{L}\p{N}][\p{L}\p{N} ._@+-]{0,63}$/u),
    sharing: "printOnly",
  }),
  ttl: optionalText({
    description:
      "The age, measured from creation, after which `npm run stacks -- --prune` destroys the stack",
    meaning: "never",
    allowed: "a whole number of minutes, hours or days, for example 90m, 8h or 3d",
    parse: (received) => (ttlSeconds(received) === undefined ? undefined : received),
    sharing: "printOnly",
  }),
};
