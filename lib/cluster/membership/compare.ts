/** Decides which members are alive, for convergence, rolling changes, drift and the tests. */
import type { Engine } from "../../docker/engine.ts";
import { byUsage, ownCommand } from "../../output/advice.ts";
import { onOneLine, printNote } from "../../output/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import type { ExpectedMember, Member } from "../../serf/members.ts";
import { foreignContainersOnNetwork } from "../containers/guests.ts";
import { disconnect } from "../containers/lifecycle.ts";
import { memberNameOf, type OwnMember, ownMembers } from "./own.ts";
import { withAgent, joinFew, membersSeenBy, type View } from "./views.ts";

export function byName(members: readonly Member[]): ReadonlyMap<string, Member> {
  return new Map(members.map((member) => [member.name, member]));
}

export interface Difference {
  readonly name: string;
  /** `missing`: the agent has never heard of the member. */
  readonly problem: Member["status"] | "missing" | "unexpected" | "wrong address" | "wrong tags";
  /** The expected address; for an unexpected member, the address in the view. */
  readonly address: string;
}

/**
 * Compares a view with what is expected: exactly the expected members alive, at their addresses and with their
 * declared tags. Further tags belong to the member. Unexpected members that have left or failed are not differences.
 */
export function compareMembers(
  expected: readonly ExpectedMember[],
  seen: readonly Member[],
): Difference[] {
  const seenByName = byName(seen);
  const mismatches = expected.flatMap(({ name, address, tags }): Difference[] => {
    const member = seenByName.get(name);
    if (member?.status !== "alive")
      return [{ name, address, problem: member?.status ?? "missing" }];
    if (member.address !== address) return [{ name, address, problem: "wrong address" }];
    const hasTags = Object.entries(tags).every(([key, value]) => member.tags[key] === value);
    return hasTags ? [] : [{ name, address, problem: "wrong tags" }];
  });
  const unexpected = findUnexpectedMembers(seen, expected)
    .filter(({ status }) => status === "alive")
    .map(({ name, address }): Difference => ({ name, address, problem: "unexpected" }));
  return [...mismatches, ...unexpected];
}

/** The members that should not be in the cluster: alive, or failed and still listed. */
export function findUnexpectedMembers(
  members: readonly Member[],
  expected: readonly Pick<ExpectedMember, "name">[],
): Member[] {
  const names = new Set(expected.map(({ name }) => name));
  // Leaving is normal. Serf lists such members for a day, first as leaving; on a busy host even after they exit.
  const isAliveOrFailed = ({ status }: Member) => status === "alive" || status === "failed";
  return members.filter((member) => !names.has(member.name) && isAliveOrFailed(member));
}

/**
 * One agent's member list, in which a failed member counts as left if another agent saw it leave. Gossip misses an
 * agent in about one of 200 leaves; that agent considers the member failed until its next state sync.
 */
export function withLeavesSeenBy(members: readonly Member[], others: readonly Member[]): Member[] {
  const left = byName(others.filter(({ status }) => status === "left" || status === "leaving"));
  return members.map((member) =>
    member.status === "failed" ? (left.get(member.name) ?? member) : member,
  );
}

/** An agent's view, compared with what is expected. */
export interface ViewState {
  readonly view: View;
  readonly members: readonly OwnMember[];
  readonly differences: readonly Difference[];
  /** Why the view's agent did not respond. */
  readonly error: string | undefined;
}

/** @param guests the names of external agents that may join; see `lib/serf/guests.ts`. Default: none. */
export async function viewStateOf(
  view: View,
  expected: readonly ExpectedMember[],
  timeout: number,
  guests: readonly string[] = [],
): Promise<ViewState> {
  try {
    const members = ownMembers(await membersSeenBy(view, timeout), expected, guests);
    return { view, members, differences: compareMembers(expected, members), error: undefined };
  } catch (error) {
    return { view, members: [], differences: [], error: (error as Error).message };
  }
}

/** The members that a view's agent does not see alive at their addresses. */
export function missingFrom({ differences }: Pick<ViewState, "differences">): Difference[] {
  return differences.filter(({ problem }) => problem !== "unexpected" && problem !== "wrong tags");
}

export function hasFormed(states: readonly Pick<ViewState, "error" | "differences">[]): boolean {
  return states.every(({ error, differences }) => error === undefined && differences.length === 0);
}

/** Makes a view's agent join members that it does not see. Also merges clusters that formed separately. */
export async function joinMissing(
  state: ViewState,
  expected: readonly ExpectedMember[],
): Promise<void> {
  const names = new Set(missingFrom(state).map(({ name }) => name));
  const missing = expected.filter(({ name }) => names.has(name));
  await joinFew(state.view, missing);
}

/**
 * Makes a member that a view's agent sees as leaving join that agent. A state sync can repeat an earlier leave with a
 * later time, and then only the member's own announcement ends that status. One at a time, since all members forward it.
 *
 * @param views those of the members.
 */
export async function announceReturn(
  { view, differences }: ViewState,
  running: readonly ExpectedMember[],
  views: readonly View[],
): Promise<void> {
  const isRunning = (name: string) => running.some((member) => member.name === name);
  const stuck = differences.find(({ name, problem }) => problem === "leaving" && isRunning(name));
  const member = views.find(({ name }) => name === stuck?.name);
  const viewer = running.filter(({ name }) => name === view.name);
  if (member !== undefined) await joinFew(member, viewer);
}

/** Disconnects foreign containers that have become members from the cluster's network. The containers keep running. */
export async function expelContainers(
  engine: Engine,
  differences: readonly Difference[],
  network: string,
  labels: Labels,
): Promise<void> {
  const unexpected = differences.filter(({ problem }) => problem === "unexpected");
  if (unexpected.length === 0) return;
  const foreign = await foreignContainersOnNetwork(engine, network, labels);
  for (const { id, name, addresses = {} } of foreign) {
    const member = unexpected.find(({ address }) => address === addresses[network]);
    if (member === undefined) continue;
    await disconnect(engine, id, network);
    printNote(
      `The container ${name}, which had joined as ${onOneLine(member.name)} but does not belong to this stack, was ` +
        `disconnected from the network ${network}. To let it join, add that name to the setting guests.`,
    );
  }
}

/** Removes failed members that are not expected from the cluster's member list; Serf itself does so after a day. */
export async function forgetFailedMembers(
  { view, members }: ViewState,
  expected: readonly ExpectedMember[],
): Promise<void> {
  const failed = findUnexpectedMembers(members, expected).filter(
    ({ status }) => status === "failed",
  );
  for (const member of failed) {
    await withAgent(view, (agent) => agent.forget(memberNameOf(member))).catch(() => undefined);
  }
}

/** What to do about unexpected members; empty if there are none. */
export function adviceOnUnexpected(differences: readonly Difference[]): string {
  const unexpected = differences.filter(({ problem }) => problem === "unexpected");
  if (unexpected.length === 0) return "";
  const descriptions = new Set(
    unexpected.map(({ name, address }) => `${onOneLine(name)} at ${address}`),
  );
  return (
    `\n${[...descriptions].join(", ")}: not part of this stack, and not listed in guests. If it is yours, add its name to ` +
    "the setting guests. If it is an app that embeds Serf, also set the app's stopFirst, since two instances cannot have one " +
    `name. Otherwise stop that agent on its host, and run \`up\` again. It knows the gossip key, so then ${byUsage(`run ${ownCommand("rotate-key")}`, "change `keyRotation`")} to replace the key.`
  );
}

/** The usual reason why a member does not take its declared tags; empty if all have them. */
export function adviceOnWrongTags(differences: readonly Difference[]): string {
  const { name } = differences.find(({ problem }) => problem === "wrong tags") ?? {};
  if (name === undefined) return "";
  return (
    `\n${name} lacks a declared tag. Its declared tags and those set at run time must fit into 512 bytes together, and its log ` +
    "says if they do not. Then declare fewer, or remove one in its container with `serf tags -delete KEY`, and run `up` again."
  );
}

/** Why the cluster has not formed yet, with one reason for each member. */
export function reasonsIn(states: readonly ViewState[]): Map<string, string> {
  const reasons = states
    .toReversed()
    .flatMap(({ view, differences, error }): [string, string][] =>
      error === undefined
        ? differences.map(({ name, problem }) => [name, `${problem}, as seen by ${view.name}`])
        : [[view.name, "its agent does not answer"]],
    );
  return new Map(reasons);
}
