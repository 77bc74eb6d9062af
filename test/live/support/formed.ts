import { expect } from "vitest";
import type { Member } from "../../../lib/serf/members.ts";
import { membersIn, withStatus } from "./inspect.ts";

/** The sorted names of a stack's host agent, seed and joiners. */
export function memberNames(stack: string, joiners: number): string[] {
  const numbered = Array.from({ length: joiners }, (_, position) => `joiner-${position + 1}`);
  return ["host", "seed", ...numbered].map((member) => `serf-${stack}-${member}`).sort();
}

/**
 * Expects that every member sees exactly the expected members alive, and that all others have left. Gossip occasionally
 * misses an agent, which then considers a member that has left as failed until its next state sync, every 30 seconds.
 */
export async function expectFormed(
  stack: string,
  joiners: number,
  hostAgent: { members(): Promise<Member[]> },
): Promise<void> {
  const expected = memberNames(stack, joiners);
  const seenBy = (name: string) =>
    name === `serf-${stack}-host` ? hostAgent.members() : membersIn(name);
  for (const name of expected) {
    expect(withStatus(await seenBy(name), "alive").sort(), `seen by ${name}`).toEqual(expected);
    const present = async () => (await seenBy(name)).filter(({ status }) => status !== "left");
    const names = async () => (await present()).map((member) => member.name).sort();
    await expect.poll(names, { timeout: 65_000, message: `seen by ${name}` }).toEqual(expected);
  }
}
