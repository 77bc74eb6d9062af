import { isIPv4 } from "node:net";

const [smallestPrefix, largestPrefix] = [16, 28];

const privateNetworks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];

export const allowedSubnets = `a private IPv4 network in CIDR notation, from /${smallestPrefix} to /${largestPrefix}, for example 172.30.0.0/24`;

/**
 * Plans the addresses of one of the {@link allowedSubnets}. All members have fixed addresses, outside the range from
 * which Docker assigns, so that no other container can take the address of a stopped member.
 */
export function planSubnet(cidr: string): SubnetPlan | undefined {
  const range = parseCidr(cidr);
  if (!range || range.prefix < smallestPrefix || range.prefix > largestPrefix) return undefined;
  if (!privateNetworks.some((network) => overlaps(cidr, network))) return undefined;
  const { base, prefix } = range;
  const size = 2 ** (32 - prefix);
  const dynamicSize = size / 8;
  return {
    cidr,
    gateway: formatAddress(base + 1),
    seed: formatAddress(base + 2),
    dynamicRange: `${formatAddress(base + size - dynamicSize)}/${prefix + 3}`,
    capacity: size - dynamicSize - 3,
  };
}

export interface SubnetPlan {
  readonly cidr: string;
  /** The address of the bridge, and of the host agent. */
  readonly gateway: string;
  readonly seed: string;
  /** The last eighth of the subnet, from which Docker assigns addresses to other containers. */
  readonly dynamicRange: string;
  /** How many joiners fit between the seed and the dynamic range. */
  readonly capacity: number;
}

/** The address of a joiner. The index starts at 1, and the addresses follow the seed's. */
export function addressOfIndex(plan: SubnetPlan, index: number): string {
  return formatAddress(parseAddress(plan.seed)! + index);
}

/** The reverse of {@link addressOfIndex}; undefined if it is not a joiner's address in this subnet. */
export function indexOfAddress(plan: SubnetPlan, address: string): number | undefined {
  const index = (parseAddress(address) ?? 0) - parseAddress(plan.seed)!;
  return index >= 1 && index <= plan.capacity ? index : undefined;
}

/** The longest prefix whose subnet has room for this many joiners, and for as many other containers. */
export function prefixFor(joiners: number, others = 0): number {
  let prefix = largestPrefix;
  const eighth = () => 2 ** (29 - prefix);
  while (eighth() * 7 - 3 < joiners || eighth() - 1 < others) prefix--;
  return prefix;
}

/** How many addresses Docker can assign to other containers. */
export function dynamicCapacity({ dynamicRange }: SubnetPlan): number {
  // The last address is the subnet's broadcast address.
  return 2 ** (32 - prefixOf(dynamicRange)) - 1;
}

/** All subnets with a prefix in a network, in order; the network itself if the prefix is not longer. */
export function subnetsIn(network: string, prefix: number): string[] {
  const range = parseCidr(network)!;
  const subnetPrefix = Math.max(prefix, range.prefix);
  return Array.from(
    { length: 2 ** (subnetPrefix - range.prefix) },
    (_, index) => `${formatAddress(range.base + index * 2 ** (32 - subnetPrefix))}/${subnetPrefix}`,
  );
}

/** Whether two CIDR ranges overlap. False if either is not IPv4. */
export function overlaps(first: string, second: string): boolean {
  const a = parseCidr(first);
  const b = parseCidr(second);
  if (a === undefined || b === undefined) return false;
  const size = 2 ** (32 - Math.min(a.prefix, b.prefix));
  return Math.floor(a.base / size) === Math.floor(b.base / size);
}

/** 0 if the range is not IPv4. */
export function prefixOf(cidr: string): number {
  return parseCidr(cidr)?.prefix ?? 0;
}

function parseCidr(text: string): { base: number; prefix: number } | undefined {
  const [, address = "", length] = /^(.+)\/(\d\d?)$/.exec(text) ?? [];
  const base = parseAddress(address);
  const prefix = Number(length);
  if (base === undefined || prefix > 32 || base % 2 ** (32 - prefix) !== 0) return undefined;
  return { base, prefix };
}

function parseAddress(text: string): number | undefined {
  if (!isIPv4(text)) return undefined;
  return text.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
}

function formatAddress(value: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join(".");
}
