import { readFileSync, writeFileSync } from "node:fs";
import {
  type ThresholdName,
  thresholdNames,
  type Thresholds,
} from "../../../lib/cluster/neighbourTable/demand.ts";

const file = (name: ThresholdName) => `/proc/sys/net/ipv4/neigh/default/${name}`;

/** The limits of the kernel's neighbour table. */
export function limits(): Thresholds {
  const read = (name: ThresholdName) => [name, Number(readFileSync(file(name), "utf8"))] as const;
  return Object.fromEntries(thresholdNames.map(read)) as Thresholds;
}

export function setLimits(wanted: Thresholds): void {
  for (const name of thresholdNames) writeFileSync(file(name), String(wanted[name]));
}
