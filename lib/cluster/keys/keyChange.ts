/**
 * Decides whether a stack may deploy a gossip key. The preflight, `rotate-key` and the rotation itself all ask here.
 *
 * In a cluster that several stacks share, one stack rotates the key, and Serf takes it to all members. The members of the other
 * stacks keep it, also through a restart (docker/member/internal/keyring/keyring.go). Those stacks refuse every `up` until their `gossipKey` is
 * the new key, so no stack rotates the cluster back, or creates a member with the previous key. A stack that has missed the
 * rotation rotates its own members to the key that the others prove to have.
 */
import { isDeepStrictEqual } from "node:util";
import type { FoundContainer } from "../../docker/found.ts";
import { byUsage, configCommand, ownCommand, stackOption } from "../../output/advice.ts";
import { stackLabel } from "../../naming/labels.ts";
import type { Member } from "../../serf/members.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import {
  type AgentView,
  declaredKeys,
  readLeadingView,
  undeclaredKeys,
} from "../membership/agentView.ts";
import { forgetArguments, namesIn, probeKeys } from "../membership/failedMembers.ts";
import { namedAgent, otherMembers, suffixesOf } from "../membership/own.ts";
import { cutOffError } from "./rotation.ts";

export interface KeyChange {
  /** Why the key must not be deployed and what to do, as the rest of a sentence. Default: it may be. */
  readonly refusal?: string | undefined;
  /** The containers whose agents take part in a rotation, in the order in which they are asked. An `up` recreates the others. */
  readonly agents: readonly string[];
}

/**
 * Changes nothing.
 *
 * @param running the stack's containers with running agents.
 * @throws Error if none of the first few agents answers.
 */
export async function checkKeyChange(
  key: string,
  running: readonly FoundContainer[],
  peers: readonly string[] = [],
): Promise<KeyChange> {
  const named = running.map(namedAgent);
  const names = running.map(({ name }) => name);
  const found = await readLeadingView(running);
  if (found === undefined) return { agents: [] };
  const { leader, lockedOut } = found;
  if (suffixesOf(named).length === 0)
    return { agents: names, refusal: cutOffError(leader.members, names, named) };
  const agents = [...new Set([leader.name, ...names.filter((name) => !lockedOut.includes(name))])];
  if (isDeepStrictEqual(leader.keys, [key])) return { agents };
  const others = otherMembers(leader.members, named);
  const refusal = await sharedClusterRefusal(key, leader, others, peers);
  return { agents, refusal: refusal ?? cutOffError(leader.members, agents, named) };
}

async function sharedClusterRefusal(
  key: string,
  view: AgentView,
  others: readonly Member[],
  peers: readonly string[],
): Promise<string | undefined> {
  const { keys, members } = view;
  const [declared, foreign] = [declaredKeys(view), undeclaredKeys(view)];
  const isStale = foreign.length > 0 && !foreign.includes(key);
  if (isStale && declared.includes(key)) return staleKeyError(view);
  const failed = others.filter(({ status }) => status === "failed");
  if (failed.length === 0 && (!isStale || others.length === 0)) return undefined;
  // A peer may be a live member, which proves nothing about a key that this side has too.
  const answers = await probeKeys(view, failed, keys.includes(key) ? [] : peers);
  // The other side has rotated without this one, so waiting for more of its members would protect nobody.
  if (keys[0] !== key && [...answers.values()].some((usesKey) => usesKey(key))) return undefined;
  const lockedOut = failed.filter(
    (member) => answers.get(gossipEndpoint(member))?.(keys[0]!) === false,
  );
  const forget = (gone: readonly Member[]) =>
    commandFor(view, "forget", forgetArguments(gone, members));
  if (lockedOut.length > 0) {
    return (
      `another gossip key keeps ${namesIn(lockedOut)} apart from this stack; set the same gossipKey in both stacks and run ` +
      `\`up\` in each, or give up those members with ${forget(lockedOut)}`
    );
  }
  if (isStale) return staleKeyError(view);
  const meanwhile =
    keys.length === 1 && isDeepStrictEqual(declared, keys)
      ? `; until then, \`up\` works with the present key, which ${listKeysCommand(view)} prints`
      : "";
  return (
    `the cluster cannot reach ${namesIn(failed)}, which a new gossip key would lock out; try again when all members are back, ` +
    `or forget those that are gone for good with ${forget(failed)}${meanwhile}`
  );
}

/**
 * What to do if every `up` is refused because the cluster has a newer key than the one that this advertised stack has deployed.
 *
 * @throws Error as {@link checkKeyChange} does.
 */
export async function findStaleKey(
  running: readonly FoundContainer[],
): Promise<string | undefined> {
  const { leader } = (await readLeadingView(running)) ?? {};
  if (leader === undefined || undeclaredKeys(leader).length === 0) return undefined;
  return `This stack's gossipKey is out of date, because ${staleKeyError(leader)}.`;
}

function staleKeyError(view: AgentView): string {
  const setKey = byUsage(
    `run \`${configCommand("set", "--secret gossipKey", view.labels[stackLabel])}\` with`,
    "set `gossipKey` to",
  );
  return (
    `another stack or agent has rotated the cluster's key, or has begun to; ${setKey} the new key, which ` +
    `${listKeysCommand(view)} prints, and then run \`up\``
  );
}

export function listKeysCommand(agent: Pick<FoundContainer, "name" | "labels">): string {
  return commandFor(agent, "shell", `--agent ${agent.name} -- serf keys -list`);
}

/** Unlike the docker client, the project's commands find a stack's `dockerHost`. */
function commandFor(
  { labels }: Pick<FoundContainer, "labels">,
  name: string,
  args: string,
): string {
  return ownCommand(name, `${stackOption(labels[stackLabel])} ${args}`);
}
