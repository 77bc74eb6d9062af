/** Whether a stack's seed reaches its `peers` and the other machines. The seed itself keeps joining the peers; see docker/member/peers.go. */
import { EngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { execute } from "../../docker/exec.ts";
import { ConnectionError } from "../../docker/tunnel.ts";
import { parseJson } from "../../host/json.ts";
import { onOneLine } from "../../host/printable.ts";
import { memberProgram } from "../../naming/names.ts";
import { RpcError } from "../../serf/connection.ts";
import { openInContainer } from "../../serf/open.ts";
import type { NamedAgent } from "./own.ts";

export interface PeerStatus {
  /** `host:port`, as in the setting; or the address of a machine whose members acknowledge no query. */
  readonly peer: string;
  /** One of the addresses of a name, each of which is a peer. Default: `peer` is an address, or a name without any. */
  readonly address?: string;
  readonly status:
    | "joined"
    | "unreachable"
    | "another key"
    | "unencrypted"
    | "encrypted"
    | "no UDP"
    | "own address blocked"
    | "unknown";
  /** Why the peer is unreachable, or its status unknown. */
  readonly reason?: string;
}

/** Empty unless the seed is advertised. */
export async function checkPeers(
  engine: Engine,
  seed: NamedAgent,
  peers: readonly string[],
): Promise<PeerStatus[]> {
  if (seed.memberName === undefined) return [];
  const joins = await checkJoins(engine, seed.name, peers);
  const silent = await silentAddresses(engine, seed.name, seed.memberName).catch(
    (error: unknown) => {
      // A seed that does not answer is drift of the stack itself.
      if ([ConnectionError, EngineError, RpcError].some((type) => error instanceof type)) return [];
      throw error;
    },
  );
  return [...joins, ...silent];
}

/** Seconds for each attempt. It ends as soon as every machine has answered. */
const pingTimeouts = [2, 4];

/**
 * The addresses at which no live member acknowledges the seed's query. Serf also probes members over TCP and through other members,
 * so they stay alive although the seed's queries and gossip do not reach them.
 */
async function silentAddresses(
  engine: Engine,
  container: string,
  memberName: string,
): Promise<PeerStatus[]> {
  const rpc = await openInContainer(engine, container);
  try {
    const alive = (await rpc.members()).filter(({ status }) => status === "alive");
    const addressOf = new Map(alive.map(({ name, address }) => [name, address]));
    const ownAddress = addressOf.get(memberName);
    addressOf.delete(memberName);
    const silent = new Set(addressOf.values());
    for (const seconds of pingTimeouts) {
      if (silent.size === 0) break;
      for await (const { from } of rpc.ping(seconds)) {
        silent.delete(addressOf.get(from) ?? "");
        if (silent.size === 0) break;
      }
    }
    return [...silent].map((peer) => ({
      peer,
      status: peer === ownAddress ? "own address blocked" : "no UDP",
    }));
  } finally {
    await rpc.close();
  }
}

async function checkJoins(
  engine: Engine,
  seed: string,
  peers: readonly string[],
): Promise<PeerStatus[]> {
  if (peers.length === 0) return [];
  const answer = await execute(engine, seed, [memberProgram, "peers", ...peers], 20_000).catch(
    (error: unknown) => {
      if (!(error instanceof EngineError)) throw error;
      return "";
    },
  );
  const errors = (parseJson(answer) ?? {}) as Readonly<Record<string, string>>;
  return peers.flatMap((peer) => {
    const byAddress = Object.entries(errors).flatMap(([name, error]) => {
      const [listed, address] = name.split(" at ");
      return listed === peer && address !== undefined ? { peer, address, ...statusOf(error) } : [];
    });
    return byAddress.length > 0 ? byAddress : [{ peer, ...statusOf(errors[peer]) }];
  });
}

/** As in the seed's log; see `nameOf` in docker/member/peers.go. */
export function peerName({ peer, address }: PeerStatus): string {
  return address === undefined ? peer : `${peer} at ${address}`;
}

/** Source of the messages: net.go and security.go in https://github.com/hashicorp/memberlist */
export function statusOf(joinError: string | undefined): Omit<PeerStatus, "peer"> {
  if (joinError === undefined) return { status: "unknown", reason: "the seed does not answer" };
  if (joinError === "") return { status: "joined" };
  if (/no installed keys could decrypt/i.test(joinError)) return { status: "another key" };
  if (/remote state is not encrypted/i.test(joinError)) return { status: "unencrypted" };
  if (/encryption is not configured/i.test(joinError)) return { status: "encrypted" };
  // Go's errors end with their cause.
  return {
    status: "unreachable",
    reason: onOneLine(joinError.trim().split(": ").at(-1)!).slice(0, 100),
  };
}

/** What is wrong with each peer that is not joined, and what to do. */
export function peerNotes(peers: readonly PeerStatus[]): string[] {
  return peers.flatMap((found) => {
    const { peer, status, reason = "" } = found;
    if (status === "joined") return [];
    if (status === "own address blocked")
      return `No member of this stack acknowledges its seed's query. ${ownAddressAdvice(peer)}`;
    const problems = {
      unreachable: `is unreachable (${reason}). The seed keeps trying, and joins it when it answers`,
      "another key": "has another gossip key. Set the same gossipKey in all stacks of the cluster",
      unencrypted:
        "does not encrypt its gossip. Give its cluster a key, or set encryptGossip to false",
      encrypted: "encrypts its gossip. Remove encryptGossip, and set its key as gossipKey",
      "no UDP":
        "acknowledges no query. Unless it has just gone down, a firewall passes only TCP; open its ports and this stack's for UDP too",
      unknown: `could not be checked: ${reason}`,
    };
    return `The peer ${peerName(found)} ${problems[status]}.`;
  });
}

/** The usual reason why the members of an advertising stack do not reach each other. */
export function ownAddressAdvice(address: string): string {
  return (
    `The stack's own members reach each other at ${address} too (setting advertise). The host's firewall, and a NAT in front of ` +
    "it, must pass TCP and UDP from the cluster's subnet to advertisePorts at that address."
  );
}
