import { type Fault, faults } from "../../long/failures/faults.ts";
import { hostFaults } from "../../swarm/faults.ts";
import { type ScaleRow, scaleRows } from "../../swarm/scaleRows.ts";
import type { PublishedTable } from "./record.ts";

/** The tables that `--record` generates, by the names of their markers and result files. */
export const tables = {
  failures: {
    document: "docs/reference/reliability.md",
    command: "npm run test:failures -- --record",
    ...recoveryTimes(faults),
  },
  hosts: {
    document: "docs/reference/reliability.md",
    command: "npm run test:swarm -- --record",
    ...recoveryTimes(hostFaults),
  },
  scale: {
    document: "docs/reference/performance.md",
    command: "npm run test:swarm -- --record",
    heading: ["", "as services", "containers on several engines"],
    rows: Object.entries<ScaleRow>(scaleRows).map(([key, { what, unit = "s" }]) => [
      what,
      { measure: `${key}.services`, unit },
      { measure: `${key}.engines`, unit },
    ]),
  },
} as const satisfies Readonly<Record<string, PublishedTable>>;

function recoveryTimes(all: Readonly<Record<string, Fault>>) {
  return {
    heading: ["failure", "action needed", "recovery time"],
    rows: Object.entries(all).map(([measure, { what, takesUp }]) => [
      what,
      takesUp ? "one `up`" : "none",
      { measure, unit: "s" },
    ]),
  };
}

/** The file with a table's results. */
export function resultsFile(name: string): string {
  return `test/live/support/recording/${name}.json`;
}
