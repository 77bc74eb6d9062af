/** Whether a change returns a group to what it has run before. Such a change may reach members that a new one must not. */
import { isDeepStrictEqual } from "node:util";
import { specLabel } from "../../naming/labels.ts";
import { memberEventsType, renderedTemplatesType } from "../../naming/resourceTypes.ts";
import type { Generations } from "../observe/generations.ts";
import { type PlannedMember, specOf } from "../plan/agents.ts";
import { commandInputs } from "../state/commands.ts";
import { declaredEventsOf, type GroupEvents } from "../plan/events.ts";
import type { DesiredStack } from "../desiredStack.ts";

/** Whether a member had the wanted spec before the members that are replaced were created. */
export function isReverted(members: readonly PlannedMember[], generations: Generations): boolean {
  const replaced = members.filter(({ name, container }) =>
    generations.isReplaced(name, specOf(container)),
  );
  const createdAt = ({ name }: PlannedMember) => generations.container(name)?.created ?? NaN;
  const isOlder = (member: PlannedMember) =>
    generations.container(member.name)?.labels[specLabel] === specOf(member.container) &&
    replaced.every((other) => createdAt(other) > createdAt(member));
  return replaced.length > 0 && members.some(isOlder);
}

/** The state gets the inputs of these commands only when all members have succeeded. */
export function hasProvenEdits(
  input: Pick<DesiredStack, "agents" | "names" | "recorded" | "settings">,
  group: string,
): boolean {
  const { agents, recorded } = input;
  const [sent] = commandInputs(recorded.resources, memberEventsType);
  const [rendered] = commandInputs(recorded.resources, renderedTemplatesType, { group });
  const { templates } = agents.joinerGroups.find((config) => config.group === group) ?? {};
  const proven = ((sent?.["groups"] ?? []) as readonly GroupEvents[]).find(
    (other) => other.group === group,
  );
  const hasProvenEvents = declaredEventsOf(input, group).every((event) =>
    proven?.events?.some((other) => isDeepStrictEqual(other, event)),
  );
  return hasProvenEvents && rendered?.revision === templates?.revision;
}
