/** The rules for `after`, which orders the groups with an app or a workload. */
import type { AppGroup } from "./apps/groups.ts";
import { quote } from "./values/reader.ts";

const afterOf = ({ app, workload }: AppGroup) => (app ?? workload)?.after ?? [];

const settingOf = ({ name, app }: AppGroup) => `groups.${name}.${app ? "app" : "workload"}.after`;

export function afterErrors(groups: readonly AppGroup[]): string[] {
  const errors = groups.flatMap((group) =>
    afterOf(group).flatMap((name) => {
      const reason = whyNotAfter(group, name, groups);
      return reason === undefined ? [] : `${settingOf(group)} has ${quote(name)}, ${reason}`;
    }),
  );
  return errors.length > 0 ? errors : cycleErrors(groups);
}

function whyNotAfter(
  group: AppGroup,
  name: string,
  groups: readonly AppGroup[],
): string | undefined {
  const candidates = groups.filter(({ app, workload }) => app ?? workload);
  const other = candidates.find((candidate) => candidate.name === name);
  if (other === undefined) {
    const allowed = candidates.filter((candidate) => candidate !== group).map(({ name }) => name);
    return `but must name other groups with an app or a workload: ${allowed.join(", ") || "there is none"}`;
  }
  if (other.app?.container !== undefined)
    return "whose container is your own, and may start at any time; remove it";
  if (other.app?.schedule !== undefined) return "which runs only by its schedule; remove it";
  return other.count === 0 ? `but groups.${name}.count is 0; remove one of them` : undefined;
}

function cycleErrors(groups: readonly AppGroup[]): string[] {
  // A group without dependencies or without dependents is not in a cycle. Removing such groups repeatedly leaves the
  // cycles.
  const cycle = groups.reduce(
    (rest) =>
      rest.filter(
        (group) =>
          rest.some(({ name }) => afterOf(group).includes(name)) &&
          rest.some((other) => afterOf(other).includes(group.name)),
      ),
    groups,
  );
  if (cycle.length === 0) return [];
  const links = cycle.map((group) => `${settingOf(group)} is ${afterOf(group).join(", ")}`);
  return [`${links.join(", and ")}, so that each waits for itself; remove one`];
}
