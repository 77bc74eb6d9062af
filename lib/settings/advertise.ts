/** The settings with which a stack's members are part of a cluster across machines. */
import { isIPv4 } from "node:net";
import { overlaps } from "../docker/subnet.ts";
import { unknownString } from "../naming/resourceTypes.ts";
import { flag, json, optionalText, text, wholeNumber } from "./values/kinds.ts";

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

export function formatRange({ first, last }: PortRange): string {
  return `${first}-${last}`;
}

/** Agents run without privileges. */
const unprivilegedPort = wholeNumber(1024, 65_535);

function parseRange(received: string): PortRange | undefined {
  const [first, last, ...others] = received.split("-").map(unprivilegedPort.parse);
  const isRange = first !== undefined && last !== undefined && others.length === 0 && first < last;
  return isRange ? { first, last } : undefined;
}

/** "This host", loopback, and multicast with the reserved addresses after it. */
const unreachableNetworks = ["0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3"];

function isReachableAddress(address: string): boolean {
  const isIn = (network: string) => overlaps(network, `${address}/32`);
  return isIPv4(address) && !unreachableNetworks.some(isIn);
}

function parsePeer(received: string): string | undefined {
  // Another stack's output, in a preview.
  if (received === unknownString) return received;
  const [, host = "", port = ""] = /^([a-z\d][\w.-]*):([1-9]\d*)$/i.exec(received) ?? [];
  const isHost = /^[\d.]*$/.test(host)
    ? isReachableAddress(host)
    : !/(^|\.)localhost\.?$/i.test(host);
  return isHost && wholeNumber(1, 65_535).parse(port) !== undefined ? received : undefined;
}

const peerForm =
  "HOST:PORT with an IPv4 address or a name, not loopback, for example 192.0.2.11:25000";

const replacesMembers = "all members are replaced, and get other member names";

/** The default of `publishAddress`. */
export const loopback = "127.0.0.1";

export const advertiseSettings = {
  advertise: optionalText({
    description: "The address of the Docker host at which other machines reach the members",
    meaning: "none; only the Docker host reaches them",
    allowed: "an IPv4 address other than loopback or 0.0.0.0, for example 192.0.2.10",
    parse: (received) => (isReachableAddress(received) ? received : undefined),
    change: replacesMembers,
    sharing: "printOnly",
  }),
  advertisePorts: text({
    description:
      "The host ports (TCP and UDP) for advertised members, two for each joiner, one for the seed and one for the host agent",
    default: "25000-25255",
    allowed: "FIRST-LAST, from 1024 to 65535",
    parse: parseRange,
    change: `none if only the last port changes; otherwise ${replacesMembers}`,
    sharing: "printOnly",
  }),
  peers: json("array", {
    argument: "pulumi.Input<readonly pulumi.Input<string>[]>",
    description: "Members of other stacks or of an existing cluster, which this stack joins",
    allowed: `a list of ${peerForm}`,
    change:
      "the seed joins new peers without a restart; removing a peer does not split the cluster",
    read: (reader, key) => [...new Set(reader.readEach(key, peerForm, parsePeer))],
    sharing: "printOnly",
  }),
  encryptGossip: flag(true, {
    description:
      "Whether gossip is encrypted. Turn it off only with advertise, for peers that use no encryption",
    change: "the change is rejected while members run; destroy the stack first",
    sharing: "printOnly",
  }),
};
