/** Finds the members that a query is meant for. */
import type { Recipient } from "../../lib/cluster/results/outcomes.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { UserError } from "../../lib/system/errors.ts";
import { parseJson } from "../../lib/system/json.ts";
import { withoutSuffix } from "../../lib/naming/names.ts";
import { configFile, configFolder } from "../../lib/serf/config.ts";
import type { Member } from "../../lib/serf/members.ts";
import type { Query } from "../../lib/serf/messages.ts";
import { readAgentFile } from "../../lib/serf/open.ts";
import { roleTag } from "../../lib/serf/tags.ts";
import { handlesEvent } from "../../lib/settings/handlers.ts";
import type { Agent } from "../stack/agents.ts";
import type { Stack } from "../stack/state.ts";
import { findRecipients, type Recipients } from "./recipients.ts";

/**
 * A member that is down counts unless it is known not to match, or to have no handler for the query.
 *
 * @param matching the members in Serf's list whose tags match, whatever their status.
 */
export async function queryRecipients(
  target: Stack,
  agent: Agent,
  { name: queryName, nodes = [], tags: filters = {} }: Query,
  matching: readonly Member[],
): Promise<Recipients> {
  const [all, listed] = await Promise.all([findRecipients(target, agent), agent.rpc.members()]);
  const declaredTags = readRecordedState(target.resources).tags;
  const isNamed = (name: string) => nodes.length === 0 || nodes.includes(name);
  if (!matching.some(({ name, status }) => status === "alive" && isNamed(name)))
    throw new UserError("No alive member matches --node and --tag.");
  const inSerf = (name: string) => listed.find((member) => member.name === name);
  const tagsOf = (name: string) => inSerf(name)?.tags ?? declaredTags.get(withoutSuffix(name));
  // A member that a failed `up` has added has no tags in the state.
  const groupOf = ({ name, group }: Pick<Recipient, "name" | "group">) =>
    tagsOf(name)?.[roleTag] ?? group;
  const isRecipient = (member: Pick<Recipient, "name" | "group">) =>
    isNamed(member.name) &&
    (inSerf(member.name)
      ? matching.some(({ name }) => name === member.name)
      : mayMatch(tagsOf(member.name), groupOf(member), filters));
  const own = all.own.filter(isRecipient);
  const down = own.filter(({ absence }) => absence !== undefined);
  const groupsWithoutHandler = new Set<string | undefined>();
  for (const group of new Set(down.flatMap((member) => groupOf(member) ?? []))) {
    const entries = await handlersOfGroup(target, agent, group);
    if (entries?.some((entry) => handlesEvent(entry, `query:${queryName}`)) === false)
      groupsWithoutHandler.add(group);
  }
  const isExcused = (member: Recipient) =>
    down.includes(member) &&
    (member.isProcess === true || groupsWithoutHandler.has(groupOf(member)));
  return {
    own: own.filter((member) => !isExcused(member)),
    others: all.others.filter((name) => isRecipient({ name })),
    relay: all.relay,
  };
}

/** For a member that Serf has forgotten. Serf's syntax has a few expressions that JavaScript rejects. */
function mayMatch(
  tags: Member["tags"] | undefined,
  group: string | undefined,
  filters: Member["tags"],
): boolean {
  return Object.entries(filters).every(([key, expression]) => {
    const value = key === roleTag ? group : tags && (tags[key] ?? "");
    try {
      return value === undefined || new RegExp(expression, "u").test(value);
    } catch {
      return true;
    }
  });
}

/** Undefined if they are unknown: a Swarm's task has only the configuration of its own group. */
async function handlersOfGroup(
  { engine }: Stack,
  agent: Agent,
  group: string,
): Promise<readonly string[] | undefined> {
  const text = await readAgentFile(engine, agent.name, `${configFolder}/${configFile(group)}`);
  return (parseJson(text ?? "") as { event_handlers?: string[] } | undefined)?.event_handlers;
}
