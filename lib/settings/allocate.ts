/** Chooses the subnet and the ports of a stack where its settings are `auto`. */
import { createHash } from "node:crypto";
import { overlaps, planSubnet, prefixFor, type SubnetPlan, subnetsIn } from "../docker/subnet.ts";
import { wholeNumber } from "./values/kinds.ts";

/** Leaves the choice of a setting's value to this project. */
export const auto = "auto";

/** The subnet and the host ports that a stack uses. */
export interface Allocation {
  readonly subnet: SubnetPlan;
  readonly gossipPort: number;
  readonly rpcPort: number;
}

export type Wanted = { readonly [Key in keyof Allocation]: Allocation[Key] | typeof auto };

/** The published ports that were chosen for `auto`, by their purpose, for example `balancer.port`. */
export type AutoPorts = Readonly<Record<string, number>>;

/** The values that the last deployment recorded in the state. */
export interface RecordedAllocation {
  /** In CIDR notation. */
  readonly subnet?: string | undefined;
  readonly gossipPort?: number | undefined;
  readonly rpcPort?: number | undefined;
  readonly autoPorts?: AutoPorts | undefined;
}

/** Subnets and ports that are already in use. */
export interface UsedAddresses {
  /** In CIDR notation. */
  readonly subnets: readonly string[];
  readonly ports: ReadonlySet<number>;
}

export const noUsedAddresses: UsedAddresses = { subnets: [], ports: new Set() };

export function mergeUsedAddresses(...usages: readonly UsedAddresses[]): UsedAddresses {
  return {
    subnets: usages.flatMap(({ subnets }) => subnets),
    ports: new Set(usages.flatMap(({ ports }) => [...ports])),
  };
}

interface AllocationInput {
  readonly stack: string;
  /** The number of joiners for which a subnet must have room. */
  readonly joiners: number;
  /** The number of app containers for which the subnet must also have room. */
  readonly instances: number;
  readonly recorded: RecordedAllocation;
  readonly taken: UsedAddresses;
}

/**
 * Resolves the `auto` values. Values recorded in the state are kept. Otherwise the search for a free value starts at a
 * pool offset derived from the stack's name, so that stacks deployed concurrently rarely collide. If the pool is
 * exhausted, the first candidate is returned, and is later reported as taken.
 */
export function allocate(wanted: Wanted, input: AllocationInput): Allocation {
  const { stack, joiners, instances, recorded, taken } = input;
  const port = (key: "gossipPort" | "rpcPort") =>
    wanted[key] === auto
      ? (recorded[key] ??
        chooseFree(stack, portPools[key], (candidate) => taken.ports.has(candidate)))
      : wanted[key];
  const subnet = () => {
    const prefix = Math.min(defaultPrefix, prefixFor(joiners, instances));
    const isTaken = (candidate: string) =>
      taken.subnets.some((other) => overlaps(candidate, other));
    return planSubnet(chooseFree(stack, subnetsIn(subnetPool, prefix), isTaken))!;
  };
  return {
    subnet:
      wanted.subnet === auto ? (planSubnet(recorded.subnet ?? "") ?? subnet()) : wanted.subnet,
    gossipPort: port("gossipPort"),
    rpcPort: port("rpcPort"),
  };
}

export function chooseFree<T>(stack: string, pool: readonly T[], isTaken: (item: T) => boolean): T {
  const slot = createHash("sha256").update(stack).digest().readUInt32BE() % poolSize;
  const start = Math.floor((slot * pool.length) / poolSize);
  const candidates = [...pool.slice(start), ...pool.slice(0, start)];
  return candidates.find((candidate) => !isTaken(candidate)) ?? candidates[0]!;
}

/**
 * The network from which subnets are taken. Neither Docker's own address pools (172.17.0.0 to 172.31.255.255 and
 * 192.168.0.0/16) nor the usual networks of Swarm, Kubernetes and virtual machines overlap it. Source:
 * https://docs.docker.com/engine/network/#automatic-subnet-allocation
 */
export const subnetPool = "10.83.0.0/16";

/** The prefix of a subnet from the pool, unless the stack has more members or apps than fit. */
const defaultPrefix = 24;

/** The number of default-size subnets in the pool, and of ports in the agents' pools. */
const poolSize = 256;

/** The port pools. They are below the ephemeral range of Linux and Docker, which starts at 32768. */
export const portPools = {
  gossipPort: portsFrom(23_000),
  rpcPort: portsFrom(24_000),
  published: portsFrom(26_000, 1000),
};

function portsFrom(first: number, length = poolSize): readonly number[] {
  return Array.from({ length }, (_, index) => first + index);
}

export function rangeOf(pool: readonly number[]): string {
  return `${pool[0]!} to ${pool.at(-1)!}`;
}

/** What `auto` is read as, until `withAutoPorts` replaces it. */
export const unchosenPort = 0;

const fixedPort = wholeNumber(1, 65_535);

/** A port of the Docker host that leads to the balancer, an app or a workload. */
export const hostPort = {
  argument: `number | "${auto}"`,
  allowed: `${fixedPort.allowed}, or ${auto} for a free one from ${rangeOf(portPools.published)}`,
  parse: (received: string) => (received === auto ? unchosenPort : fixedPort.parse(received)),
};
