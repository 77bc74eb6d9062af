/** The files by which a member decides which events its handlers get; see docker/member/internal/events. */
import { randomUUID } from "node:crypto";
import { isMap, parseJson } from "../../system/json.ts";
import type { DeclaredEvent } from "../../settings/events.ts";
import type { AgentContainer } from "../containers/description.ts";

/** What the stack declares, for the members' positions in the events. */
export interface Roster {
  readonly prefix: string;
  /** The containers' names after the prefix, by their data volumes. As one string, they take one line of a diff. */
  readonly members: Readonly<Record<string, string>>;
  /** The names in the setting `events`. */
  readonly events: readonly string[];
}

export function planRoster(
  prefix: string,
  planned: readonly { readonly container: AgentContainer }[],
  events: readonly DeclaredEvent[],
): Roster {
  const containers = planned.map(({ container }) => container);
  const places = Map.groupBy(containers, ({ volumes, workload }) =>
    workload ? `${volumes.data}.*` : volumes.data,
  );
  const shortName = ({ name }: AgentContainer) => name.slice(prefix.length + 1);
  const members = [...places].map(([place, all]) => [place, all.map(shortName).join(" ")] as const);
  return {
    prefix,
    members: Object.fromEntries(members),
    events: [...new Set(events.map(({ name }) => name))],
  };
}

/**
 * An ID tells a member from an earlier one with its name. A member keeps its ID for exactly as long as it is declared
 * with the same data volume, since its position in any other volume is out of date.
 *
 * @param existing the files in the configuration volume.
 * @returns the files' names and contents.
 */
export function rosterFiles(
  existing: ReadonlyMap<string, string>,
  { prefix, members, events }: Roster,
): [string, string][] {
  const parsed = parseJson(existing.get("roster") ?? "");
  const previous = isMap(parsed) ? parsed : {};
  const ids = Object.entries(members).flatMap(([place, shortNames]) =>
    shortNames.split(" ").map((shortName) => {
      const name = `${prefix}-${shortName}`;
      const id = String(previous[name]);
      return [name, id.startsWith(`${place} `) ? id : `${place} ${randomUUID()}`];
    }),
  );
  return [
    ["roster", JSON.stringify(Object.fromEntries(ids))],
    ["events", JSON.stringify(events)],
  ];
}
