import { formatTable } from "../host/table.ts";

/** A member as Serf reports it. */
export interface Member {
  readonly name: string;
  /** IPv4 address without the port. */
  readonly address: string;
  readonly status: "alive" | "failed" | "left" | "leaving" | "none";
  readonly tags: Readonly<Record<string, string>>;
}

/** A member that the cluster should have. */
export interface ExpectedMember {
  readonly name: string;
  readonly address: string;
  /** The gossip port. Default: the port of agents in containers with their own network. */
  readonly port?: number;
  readonly tags: Readonly<Record<string, string>>;
}

/** Orders names so that `joiner-2` comes before `joiner-10`. */
export function compareNames(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

export function formatMembers(members: readonly Member[]): string {
  return formatTable([
    ["NAME", "ADDRESS", "STATUS", "TAGS"],
    ...members.map(({ name, address, status, tags }) => [
      name,
      address,
      status,
      // Serf lists tags in random order.
      Object.entries(tags)
        .map(([key, value]) => `${key}=${value}`)
        .sort()
        .join(","),
    ]),
  ]);
}
