/** Which members run which payload of the declared events. */
import type { MemberReport } from "../../lib/cluster/observe/differences.ts";
import { onOneLine } from "../../lib/output/printable.ts";
import { compareNames, summarizeNames } from "../../lib/output/names.ts";

export interface RunningPayload {
  readonly event: string;
  /** Its first 60 characters. */
  readonly payload: string;
  readonly members: readonly string[];
}

/** A member is missing while it has not succeeded on an event, or does not answer. */
export function runningPayloads(reports: readonly MemberReport[]): RunningPayload[] {
  const runs = reports
    .toSorted((a, b) => compareNames(a.member, b.member))
    .flatMap(({ member, payloads }) =>
      Object.entries(payloads).map(([event, payload]) => ({ event, payload, member })),
    );
  const alike = Map.groupBy(runs, ({ event, payload }) => JSON.stringify([event, payload]));
  return [...alike.values()]
    .map((same) => {
      const { event, payload } = same[0]!;
      return { event, payload, members: same.map(({ member }) => member) };
    })
    .sort((a, b) => compareNames(a.event, b.event));
}

export function payloadRows(payloads: readonly RunningPayload[]): string[][] {
  const rows = payloads.map(({ event, payload, members }) =>
    [event, payload, summarizeNames(members)].map(onOneLine),
  );
  return [["EVENT", "PAYLOAD", "MEMBERS"], ...rows];
}
