/**
 * Separates a stack's members from the others in its cluster.
 *
 * An advertised member's name is that of its container with the stack's suffix; see `memberSuffix`. The code that manages
 * members gets only those of the stack, under the names of their containers, so it cannot touch or wait for any other.
 */
import type { FoundContainer } from "../../docker/found.ts";
import { memberNameLabel } from "../../naming/labels.ts";
import { gossipPort } from "../../serf/config.ts";
import { withoutGuests } from "../../serf/guests.ts";
import type { ListedMember, Member } from "../../serf/members.ts";
import { readRunningAgent } from "../../serf/process.ts";
import { nodeNameIn } from "../../serf/start.ts";
import type { HostView } from "./views.ts";

/** An agent of the stack. */
export interface NamedAgent {
  /** The name of its container, or that of the host agent. */
  readonly name: string;
  /** Its name in Serf. Default: `name`. */
  readonly memberName?: string | undefined;
}

export type OwnMember = Member & NamedAgent;

export function namedAgent({ name, labels }: Pick<FoundContainer, "name" | "labels">): NamedAgent {
  return { name, memberName: labels[memberNameLabel] };
}

/** The host agent, if it is running as a process from this folder. */
export function hostProcessIn({ name, dir }: Pick<HostView, "name" | "dir">): NamedAgent[] {
  const agent = readRunningAgent(dir);
  return agent === undefined ? [] : [{ name, memberName: nodeNameIn(agent.args) || name }];
}

export function memberNameOf({ name, memberName = name }: NamedAgent): string {
  return memberName;
}

/** The suffixes of a stack's member names: none without `advertise`, and two while its address changes. */
export function suffixesOf(agents: readonly NamedAgent[]): string[] {
  const suffixes = agents.map((agent) => memberNameOf(agent).slice(agent.name.length));
  return [...new Set(suffixes)].filter((suffix) => suffix !== "");
}

/**
 * The members that a stack manages. Without `advertise`, these are all but the guests.
 *
 * @param agents the stack's agents; of two with one name, the later counts. Other members with their suffix, such as one
 *   whose container was removed, keep their names.
 * @param guests name patterns of members to leave out. Default: none.
 */
export function ownMembers(
  members: readonly Member[],
  agents: readonly NamedAgent[],
  guests: readonly string[] = [],
): OwnMember[] {
  const suffixes = suffixesOf(agents);
  if (suffixes.length === 0) return withoutGuests(members, guests);
  const current = [...new Map(agents.map((agent) => [agent.name, agent])).values()];
  const names = new Map(current.map((agent) => [memberNameOf(agent), agent.name]));
  const unknown = members.filter(
    ({ name }) => !names.has(name) && suffixes.some((suffix) => name.endsWith(suffix)),
  );
  const known = members.flatMap((member) => {
    const name = names.get(member.name);
    return name === undefined ? [] : { ...member, name, memberName: member.name };
  });
  return [...known, ...withoutGuests(unknown, guests)];
}

/** The members with which an advertising stack shares its cluster, unless they have left; empty for any other stack. */
export function otherMembers(members: readonly Member[], agents: readonly NamedAgent[]): Member[] {
  return withOwnership(members, agents)
    .filter(({ isOwn, status }) => isOwn === false && status !== "left" && status !== "none")
    .map(withPort);
}

/** A member under its name in Serf. An advertised one always has its port. */
export function asListed({ memberName, ...member }: OwnMember): Member {
  return memberName === undefined ? member : { ...withPort(member), name: memberName };
}

/** The members for a list that users read, which says in a cluster across machines whose they are. */
export function withOwnership(
  members: readonly Member[],
  agents: readonly NamedAgent[],
): ListedMember[] {
  if (suffixesOf(agents).length === 0) return [...members];
  const own = new Set(ownMembers(members, agents).map(memberNameOf));
  return members.map((member) => ({ ...withPort(member), isOwn: own.has(member.name) }));
}

function withPort({ name, address, port = gossipPort, status, tags }: Member): Member {
  return { name, address, port, status, tags };
}

/** What makes a member count as a guest. The second pattern matches the suffix of an advertised member. */
export function guestPatternsOf(name: string): string[] {
  return [name, `${name}.s*`];
}
