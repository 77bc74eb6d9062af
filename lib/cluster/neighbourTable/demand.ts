/** The required size of the kernel's neighbour table, which the host and all network namespaces share. */
import { projectLabel, roleLabel, stackLabel, stateLabel } from "../../naming/labels.ts";
import type { FoundContainer } from "../../docker/found.ts";

/**
 * The limits, by the kernel's names. Up to gc_thresh1 no entry is removed; above gc_thresh2, entries older than
 * five seconds are removed; gc_thresh3 is the maximum, and a packet that needs another entry is dropped.
 */
export type Thresholds = Readonly<Record<ThresholdName, number>>;

export type ThresholdName = (typeof thresholdNames)[number];

export const thresholdNames = ["gc_thresh1", "gc_thresh2", "gc_thresh3"] as const;

/** The prefix of the limits' names in `sysctl`. */
export const sysctlPrefix = "net.ipv4.neigh.default.";

/** The required entries, by claimant. */
export type Demand = Readonly<Record<string, number>>;

export function claimantOf(labels: Readonly<Record<string, string>>): string {
  const { [projectLabel]: project = "", [stackLabel]: stack = "", [stateLabel]: state } = labels;
  return [project, stack, ...(state === undefined ? [] : [state])].join("/");
}

/** The entries of a cluster: each agent needs one for each other agent. */
export function requiredEntries(agents: number): number {
  return agents * (agents - 1);
}

/** The entries that the stacks on an engine need. One host agent is added to each, since it may not be a container. */
export function demandOf(containers: readonly FoundContainer[]): Demand {
  const isAgent = ({ labels }: FoundContainer) =>
    ["seed", "joiner"].includes(labels[roleLabel] ?? "");
  const stacks = Map.groupBy(containers.filter(isAgent), ({ labels }) => claimantOf(labels));
  return Object.fromEntries(
    [...stacks].map(([claimant, { length }]) => [claimant, requiredEntries(length + 1)]),
  );
}

/** The kernel's defaults. */
export const defaultLimits: Thresholds = { gc_thresh1: 128, gc_thresh2: 512, gc_thresh3: 1024 };

/** The entries needed by all stacks but `except`. If a claim and the containers differ, the larger number counts. */
export function totalDemand(
  claims: Readonly<Record<string, { readonly entries: number }>>,
  running: Demand,
  except?: string,
): number {
  const claimants = Object.keys({ ...claims, ...running }).filter(
    (claimant) => claimant !== except,
  );
  const entries = claimants.map((claimant) =>
    Math.max(claims[claimant]?.entries ?? 0, running[claimant] ?? 0),
  );
  return entries.reduce((sum, count) => sum + count, 0);
}

/** Limits for this many entries, in the ratio of the kernel's defaults and never below the current limits. */
export function raiseLimitsFor(entries: number, current: Thresholds): Thresholds {
  if (entries <= current.gc_thresh3) return current;
  const minRetained = 2 ** Math.ceil(Math.log2(entries));
  return {
    gc_thresh1: Math.max(current.gc_thresh1, minRetained),
    gc_thresh2: Math.max(current.gc_thresh2, 4 * minRetained),
    gc_thresh3: Math.max(current.gc_thresh3, 8 * minRetained),
  };
}
