/** The setting `guests`: patterns for the names of members that the stack does not manage. */
import type { Member } from "./members.ts";

export const allowedGuests =
  "a list of member names, in which * stands for any characters, for example monitor-*";

/** Whether a value is a valid guest name pattern. A lone `*` would admit anyone who has the gossip key. */
export function isGuestName(text: unknown): text is string {
  return typeof text === "string" && /^[\w.*-]{1,128}$/.test(text) && /[\w]/.test(text);
}

/** The members without guests: agents that users run themselves, which may join but are never waited for. */
export function withoutGuests(members: readonly Member[], guests: readonly string[]): Member[] {
  const pattern = guestPattern(guests);
  return members.filter(({ name }) => !pattern.test(name));
}

/** Matches the names of guests. */
export function guestPattern(guests: readonly string[]): RegExp {
  const names = guests.map((name) => name.replaceAll(".", "\\.").replaceAll("*", ".*"));
  return new RegExp(`^(${names.join("|")})$`);
}
