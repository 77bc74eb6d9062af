/** The members of other stacks that a cluster lists as failed: which of them still run, and how to forget the rest. */
import type { FoundContainer } from "../../docker/found.ts";
import { upCommand } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { onOneLine } from "../../output/printable.ts";
import { mapParallel } from "../../system/run.ts";
import { shellQuote } from "../../system/shellQuote.ts";
import { probeKey, type UsesKey } from "../../serf/keyProbe.ts";
import { summarizeNames } from "../../output/names.ts";
import type { ListedMember, Member } from "../../serf/members.ts";
import { openInContainer } from "../../serf/open.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import { readLeadingView } from "./agentView.ts";
import { namedAgent, suffixesOf, withOwnership } from "./own.ts";

/** A machine that is down makes each attempt wait for seconds. */
const [maxProbedPerMachine, maxConcurrentProbes] = [3, 16];

/** Contacts a few of the members on each machine, and the peers. Returns the keys of those that answer, by `host:port`. */
export async function probeKeys(
  from: Pick<FoundContainer, "engine" | "name">,
  members: readonly Member[],
  peers: readonly string[] = [],
): Promise<ReadonlyMap<string, UsesKey>> {
  const sample = [...Map.groupBy(members, ({ address }) => address).values()].flatMap((machine) =>
    machine.slice(0, maxProbedPerMachine),
  );
  const endpoints = new Set([...peers, ...sample.map(gossipEndpoint)]);
  const answers = new Map<string, UsesKey>();
  await mapParallel([...endpoints], maxConcurrentProbes, async (endpoint) => {
    const usesKey = await probeKey(from.engine, from.name, endpoint);
    if (usesKey !== undefined) answers.set(endpoint, usesKey);
  });
  return answers;
}

/** Names that other machines have chosen, for a sentence. */
export function namesIn(members: readonly Member[]): string {
  return summarizeNames(members.map(({ name }) => onOneLine(name)));
}

/** A member that is `leaving` may still run. */
function isLive({ status }: Member): boolean {
  return status !== "failed" && status !== "left";
}

/** The arguments of `forget` for failed members: their machine's address, or their names if it has live members too. */
export function forgetArguments(failed: readonly Member[], all: readonly Member[]): string {
  const inUse = new Set(all.filter(isLive).map(({ address }) => address));
  const asWord = (name: string) => (/^\w[\w.-]*$/.test(name) ? name : shellQuote(onOneLine(name)));
  const targets = failed.map(({ name, address }) => (inUse.has(address) ? asWord(name) : address));
  return [...new Set(targets)].join(" ");
}

function notForgotten(reason: string): UserError {
  return new UserError(`Nothing was forgotten, because ${reason}.`);
}

/**
 * Marks failed members of other stacks as left, in the whole cluster.
 *
 * @param running the stack's containers with running agents.
 * @param targets the addresses of machines, or the names of members.
 * @returns the members that had not left before.
 * @throws UserError if a target is unknown, or has a member that is live or the stack's own.
 */
export async function forgetMembers(
  running: readonly FoundContainer[],
  targets: readonly string[],
): Promise<Member[]> {
  const named = running.map(namedAgent);
  const { leader } =
    (await readLeadingView(running).catch((error: unknown) => {
      throw notForgotten(`no agent answers (${(error as Error).message})`);
    })) ?? {};
  if (leader === undefined)
    throw notForgotten(`no member of this stack runs here; start it with ${upCommand()}`);
  if (suffixesOf(named).length === 0)
    throw notForgotten("the stack runs without advertise, so its cluster has no other machines");
  const members = selectFailed(withOwnership(leader.members, named), targets);
  // Serf can take a minute to notice that a member is back.
  const answers = await probeKeys(leader, members);
  const [key = ""] = leader.keys;
  const back = members.filter((member) => answers.get(gossipEndpoint(member))?.(key));
  if (back.length > 0)
    throw notForgotten(`the cluster reaches ${namesIn(back)} again, and is about to reconnect`);
  const rpc = await openInContainer(leader.engine, leader.name);
  try {
    // Not pruned: state syncs tell a member that misses the gossip only about those that are listed as left. Serf reports an
    // error if the broadcast is slow, but still sends it.
    for (const { name } of members) await rpc.forceLeave(name).catch(() => undefined);
    const kept = (await rpc.members()).filter(
      ({ name, status }) => status !== "left" && members.some((member) => member.name === name),
    );
    if (kept.length > 0)
      throw new UserError(`The cluster has not marked ${namesIn(kept)} as left.`);
    return members;
  } finally {
    await rpc.close();
  }
}

function selectFailed(members: readonly ListedMember[], targets: readonly string[]): Member[] {
  const failed = members.filter(({ isOwn, status }) => !isOwn && status === "failed");
  const allowed =
    failed.length === 0
      ? "no member of another stack has failed"
      : `the failed members of other stacks can be named as ${forgetArguments(failed, members)}`;
  const refusal = (reason: string) => notForgotten(`${reason}; ${allowed}`);
  const selected = targets.flatMap((target) => {
    const named = members.filter(({ name, address }) => target === name || target === address);
    const [own, live] = [named.filter(({ isOwn }) => isOwn), named.filter(isLive)];
    if (named.length === 0)
      throw refusal(`no member has the address or name ${JSON.stringify(target)}`);
    if (own.length > 0) throw refusal(`this stack itself has ${namesIn(own)}`);
    if (live.length > 0) throw refusal(`the cluster still reaches ${namesIn(live)}`);
    return named;
  });
  return failed.filter((member) => selected.includes(member));
}
