/** Whether a stack's seed has joined its `peers`, and the messages about them. The seed itself keeps joining the peers; see docker/member/internal/agent/peers.go. */
import { ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { execute } from "../../docker/exec.ts";
import { parseJson } from "../../system/json.ts";
import { onOneLine } from "../../output/printable.ts";
import { memberProgram } from "../../naming/names.ts";

export interface PeerStatus {
  /** `host:port`, as in the setting; or the address of a machine with members that acknowledge no query. */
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
    | "no TCP"
    | "own address blocked"
    | "unknown";
  /** Why the peer is unreachable or its status unknown, or whose acknowledgements are missing. */
  readonly reason?: string;
  /** The stack's members whose queries show it. Default: it is about a join of the seed. */
  readonly members?: readonly string[];
  /** A defect of this stack's Docker engine that explains it, with the repair. Default: none is known. */
  readonly cause?: string;
  /** Whether the engine only may have that defect. Default: it has. */
  readonly isCauseUncertain?: true;
}

/** @param seed the name of its container. */
export async function checkPeers(
  engine: Engine,
  seed: string,
  peers: readonly string[],
): Promise<PeerStatus[]> {
  if (peers.length === 0) return [];
  const answer = await execute(engine, seed, [memberProgram, "peers", ...peers], 20_000).catch(
    ignoreEngineError,
  );
  const errors = (parseJson(answer ?? "") ?? {}) as Readonly<Record<string, string>>;
  return peers.flatMap((peer) => {
    const byAddress = Object.entries(errors).flatMap(([name, error]) => {
      const [listed, address] = name.split(" at ");
      return listed === peer && address !== undefined ? { peer, address, ...statusOf(error) } : [];
    });
    return byAddress.length > 0 ? byAddress : [{ peer, ...statusOf(errors[peer]) }];
  });
}

/** As in the seed's log; see `nameOf` in docker/member/internal/agent/peers.go. */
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
    const cause = found.cause === undefined ? "" : ` ${found.cause}.`;
    if (status === "no UDP" || status === "own address blocked") {
      const advice = status === "no UDP" ? udpAdvice : ownAddressAdvice(peer);
      const otherwise = cause && " If that is not the cause:";
      const causes = found.isCauseUncertain
        ? ` ${advice}${otherwise}${cause}`
        : `${cause}${otherwise} ${advice}`;
      return `Members at ${peer} have just gone down, or UDP packets are lost: ${reason}.${causes}`;
    }
    const problems = {
      unreachable: `is unreachable (${reason}). The seed keeps trying, and joins it when it answers`,
      "no TCP": `is a live member, but admits no TCP (${reason}), which joins and missed events need. Open its firewall for TCP too`,
      "another key":
        "has another gossip key. Set the same gossipKey in all stacks of the cluster: after a rotation, that of the stack that ran it",
      unencrypted:
        "does not encrypt its gossip. Give its cluster a key, or set encryptGossip to false",
      encrypted: "encrypts its gossip. Remove encryptGossip, and set its key as gossipKey",
      unknown: `could not be checked: ${reason}`,
    };
    return `The peer ${peerName(found)} ${problems[status]}.${cause}`;
  });
}

const udpAdvice =
  "The firewalls of both machines must pass UDP as well as TCP to all of advertisePorts. If they do, `status` on that machine names the cause.";

/** The usual reason why the members of an advertising stack do not reach each other. */
export function ownAddressAdvice(address: string): string {
  return (
    `The stack's own members reach each other at ${address} too (setting advertise). The host's firewall, and a NAT in front of ` +
    "it, must pass TCP and UDP from the cluster's subnet to advertisePorts at that address."
  );
}
