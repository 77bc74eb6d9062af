/** Chooses the subnet and the ports of a stack where its settings are `auto`. */
import { createHash } from "node:crypto";
import { overlaps, planSubnet, prefixFor, type SubnetPlan, subnetsIn } from "../docker/subnet.ts";

/** Leaves the choice of a setting's value to this project. */
export const auto = "auto";

/** What a stack uses of its host. */
export interface Allocation {
  readonly subnet: SubnetPlan;
  readonly gossipPort: number;
  readonly rpcPort: number;
}

export type Wanted = { readonly [Key in keyof Allocation]: Allocation[Key] | typeof auto };

/** The parts that the state records, since the last deployment created them. */
export interface RecordedAllocation {
  /** In CIDR notation. */
  readonly subnet?: string | undefined;
  readonly gossipPort?: number | undefined;
  readonly rpcPort?: number | undefined;
}

/** What others use. */
export interface UsedAddresses {
  /** In CIDR notation. */
  readonly subnets: readonly string[];
  readonly ports: ReadonlySet<number>;
}

export const noUsedAddresses: UsedAddresses = { subnets: [], ports: new Set() };

export function together(...all: readonly UsedAddresses[]): UsedAddresses {
  return {
    subnets: all.flatMap(({ subnets }) => subnets),
    ports: new Set(all.flatMap(({ ports }) => [...ports])),
  };
}

interface AllocationInput {
  readonly stack: string;
  /** The number of joiners for which a subnet must have room. */
  readonly joiners: number;
  /** The number of apps' containers for which it must have room as well. */
  readonly instances: number;
  readonly recorded: RecordedAllocation;
  readonly taken: UsedAddresses;
}

/**
 * Chooses what is `auto`. What the state records stays. Otherwise the stack's name gives the place in the pools at
 * which the search for a free value begins, so that stacks that are brought up at the same moment rarely choose the
 * same. If all are taken, it is the first one of the search, which is then reported as taken.
 */
export function allocate(wanted: Wanted, place: AllocationInput): Allocation {
  const { stack, joiners, instances, recorded, taken } = place;
  const slot = createHash("sha256").update(stack).digest().readUInt32BE() % poolSize;
  const choose = <T>(pool: readonly T[], isTaken: (one: T) => boolean): T => {
    const start = Math.floor((slot * pool.length) / poolSize);
    const candidates = [...pool.slice(start), ...pool.slice(0, start)];
    return candidates.find((one) => !isTaken(one)) ?? candidates[0]!;
  };
  const port = (key: keyof typeof portPools) =>
    wanted[key] === auto
      ? (recorded[key] ?? choose(portPools[key], (one) => taken.ports.has(one)))
      : wanted[key];
  const subnet = () => {
    const prefix = Math.min(usualPrefix, prefixFor(joiners, instances));
    const isTaken = (one: string) => taken.subnets.some((other) => overlaps(one, other));
    return planSubnet(choose(subnetsIn(subnetPool, prefix), isTaken))!;
  };
  return {
    subnet:
      wanted.subnet === auto ? (planSubnet(recorded.subnet ?? "") ?? subnet()) : wanted.subnet,
    gossipPort: port("gossipPort"),
    rpcPort: port("rpcPort"),
  };
}

/**
 * The network from which subnets are taken. Neither Docker's own address pools (172.17.0.0 to 172.31.255.255 and
 * 192.168.0.0/16) nor the usual networks of Swarm, Kubernetes and virtual machines overlap it. Source:
 * https://docs.docker.com/engine/network/#automatic-subnet-allocation
 */
export const subnetPool = "10.83.0.0/16";

/** The prefix of a subnet from the pool, unless the stack has more members or apps than fit. */
const usualPrefix = 24;

/** How many subnets of the usual size there are, and ports of each kind. */
const poolSize = 256;

/** The pools of ports. They are below the ports that Linux and Docker assign by themselves, from 32768. */
export const portPools = {
  gossipPort: portsFrom(23_000),
  rpcPort: portsFrom(24_000),
};

function portsFrom(first: number): readonly number[] {
  return Array.from({ length: poolSize }, (_, index) => first + index);
}

export function rangeOf(pool: readonly number[]): string {
  return `${pool[0]!} to ${pool.at(-1)!}`;
}
