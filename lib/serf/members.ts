import { formatTable } from "../output/table.ts";

/** A member as Serf reports it. */
export interface Member {
  readonly name: string;
  /** IPv4 address without the port. */
  readonly address: string;
  /** The gossip port. Default: Serf's own, 7946. */
  readonly port?: number;
  readonly status: "alive" | "failed" | "left" | "leaving" | "none";
  readonly tags: Readonly<Record<string, string>>;
}

/** A member that the cluster should have. */
export interface ExpectedMember {
  readonly name: string;
  /** Its name in Serf, if it is advertised. Default: `name`. */
  readonly memberName?: string;
  /** The address at which the other members reach it. */
  readonly address: string;
  /** The gossip port. Default: the port of agents in containers with their own network. */
  readonly port?: number;
  readonly tags: Readonly<Record<string, string>>;
}

/** A member in a list for users. */
export interface ListedMember extends Member {
  /** Whether it belongs to the stack. Only set in a cluster across machines, and then `port` is set too. */
  readonly isOwn?: boolean;
}

export function formatMembers(members: readonly ListedMember[]): string {
  const isShared = members.some(({ isOwn }) => isOwn !== undefined);
  const ifShared = (cell: string) => (isShared ? [cell] : []);
  return formatTable([
    ["NAME", "ADDRESS", "STATUS", ...ifShared("STACK"), "TAGS"],
    ...members.map(({ name, address, port, status, isOwn, tags }) => [
      name,
      isShared ? `${address}:${port!}` : address,
      status,
      ...ifShared(isOwn ? "this" : "other"),
      // Serf lists tags in random order.
      Object.entries(tags)
        .map(([key, value]) => `${key}=${value}`)
        .sort()
        .join(","),
    ]),
  ]);
}
