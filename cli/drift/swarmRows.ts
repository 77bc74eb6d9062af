/** The rows of `npm run drift` for Swarm services. */
import { specLabel } from "../../lib/naming/labels.ts";
import type { SwarmObservation } from "../../lib/cluster/swarm/convergence.ts";
import { findUnexpectedMembers } from "../../lib/cluster/membership/compare.ts";
import {
  compareSwarm,
  type SwarmComparison,
  type DeclaredService,
} from "../../lib/cluster/swarm/members.ts";
import { type DriftRow, engineRow, membershipRow } from "./rows.ts";

/** Differences between a Swarm's services and their tasks, and between the tasks and the members. */
export function swarmRows(
  observation: SwarmObservation,
  services: readonly DeclaredService[],
  apps: readonly DeclaredService[],
): DriftRow[] {
  const { expected, undeclared, swarm, views, error } = observation;
  if (error !== undefined) return [engineRow("Swarm", "answering", error)];
  const rows = [...serviceRows(observation), ...unfinishedRows(observation, services)];
  const add = (...row: Parameters<typeof membershipRow>) => rows.push(membershipRow(...row));
  for (const { view, error } of views) {
    if (error !== undefined) add(`agent ${view.name}`, "answering", error);
  }
  const seen = views.find(({ error }) => error === undefined);
  if (seen === undefined) add("members", "alive", "not seen");
  for (const { name, problem } of seen?.differences ?? []) {
    if (problem !== "unexpected") add(`member ${name}`, "alive", problem);
  }
  for (const { name, status } of findUnexpectedMembers(seen?.members ?? [], expected)) {
    // An `up` that failed the convergence check has created services that are not declared yet.
    const isNew = status === "alive" && undeclared.includes(name);
    if (!isNew) add(`member ${name}`, "not expected", status);
  }
  return [...rows, ...serviceRows(compareSwarm(apps, swarm))];
}

/** @param services as the last `up` that has succeeded has declared them. One that stopped halfway has changed only some. */
function unfinishedRows(
  { swarm, refused }: SwarmObservation,
  services: readonly DeclaredService[],
): DriftRow[] {
  const isChanged = ({ name, spec }: DeclaredService) =>
    swarm.services.some((found) => found.name === name && found.labels[specLabel] !== spec);
  return services
    .filter(isChanged)
    .filter(({ name }) => !refused.some(({ service }) => service === name))
    .map(({ name }) =>
      engineRow(`service ${name}`, "as deployed", "changed by an unfinished `up`"),
    );
}

function serviceRows({ refused, pending }: SwarmComparison): DriftRow[] {
  return [...refused, ...pending].map(({ service, problem }) =>
    engineRow(`service ${service}`, "as declared", problem),
  );
}
