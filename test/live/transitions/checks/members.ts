/** What several checks ask about the members of an `up`. */
import { isAgentRole } from "../../../../lib/naming/labels.ts";
import type { Attempt } from "../attempt.ts";
import type { Happening } from "../timeline.ts";

export function ofMembers({ happenings }: Attempt): Happening[] {
  return happenings.filter(({ role }) => isAgentRole(role));
}

export function namesOf(happenings: readonly Happening[]): string[] {
  return [...new Set(happenings.map(({ name }) => name))];
}

export function areTasks({ settings }: Attempt): boolean {
  return settings["swarm"] === "services";
}

/** Pulumi then deletes all members first, which the review announces. */
export function replacesNetwork({ preview = "" }: Attempt): boolean {
  return /The network \S+ is replaced/.test(preview);
}

/** Whether the container was a live and ready member before the `up`. */
export function wasServing({ before }: Attempt, { id, name }: Happening): boolean {
  const { container } = before.members.get(name) ?? {};
  if (container?.id !== id) return false;
  // An advertised member's name has a suffix.
  const [, tags] = [...before.alive].find(([member]) => member.startsWith(container.name)) ?? [];
  return tags !== undefined && tags["ready"] !== "false";
}
