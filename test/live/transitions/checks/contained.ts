/** While an `up` runs, the budget holds, a volume has one writer, and stop commands belong to stops. */
import { type Attempt, isWhole } from "../attempt.ts";
import { payloadOf, valueAt } from "../baseStack.ts";
import type { Unit } from "../snapshot.ts";
import type { Happening } from "../timeline.ts";
import { budgetFindings } from "./budget.ts";
import { areTasks, namesOf, ofMembers, replacesNetwork, wasServing } from "./members.ts";

export function containedFindings(attempt: Attempt): string[] {
  const checks = [
    budgetFindings,
    writers,
    stopCommands,
    payloads,
    strandedMembers,
    appsKeepRunning,
  ];
  return checks.flatMap((check) => check(attempt));
}

function writers({ before, happenings, ownVolumes }: Attempt): string[] {
  const units = [...before.members.values(), ...before.others.values()];
  const running = new Set(units.filter(({ isRunning }) => isRunning).map(({ id }) => id));
  return happenings.flatMap(({ id, name, what }) => {
    if (what === "die" || what === "start") running.delete(id);
    if (what !== "start") return [];
    const inUse = [...running].flatMap((other) => ownVolumes.get(other) ?? []);
    running.add(id);
    const contested = (ownVolumes.get(id) ?? []).filter((volume) => inUse.includes(volume));
    return contested.map((volume) => `${name} has started while another container had ${volume}`);
  });
}

function stopCommands(attempt: Attempt): string[] {
  const { after, before, wasSignalled, settings } = attempt;
  const happenings = ofMembers(attempt);
  const has = (id: string, what: string) =>
    happenings.some((other) => other.id === id && other.what === what);
  const inVain = happenings.filter(
    ({ id, what }) => /^(stopping|leaving)$/.test(what) && !wasSignalled && !has(id, "die"),
  );
  const hasCommands =
    valueAt(settings, "groups.db.workload") !== undefined || !valueAt(settings, "groups.db");
  const stops = happenings.filter(
    (happening) =>
      happening.what === "stop" && happening.group === "db" && wasServing(attempt, happening),
  );
  // What the state lacks after a kill is removed like any other leftover.
  const isOrderly = !replacesNetwork(attempt) && !attempt.output.includes("An earlier run failed");
  const expected = hasCommands && isOrderly && !areTasks(attempt) ? stops : [];
  const unprepared = expected.filter(({ id }) => !has(id, "stopping"));
  const hasLeft = ({ name }: Happening) =>
    isWhole(attempt) && before.members.has(name) && !after.members.has(name);
  const withoutHandover = expected.filter((stop) => hasLeft(stop) && !has(stop.id, "leaving"));
  return [
    ...namesOf(inVain).map((name) => `a stop command has run in ${name}, which has not stopped`),
    ...namesOf(unprepared).map((name) => `${name} was stopped without its preStopCommand`),
    ...namesOf(withoutHandover).map((name) => `${name} has left without its leaveCommand`),
  ];
}

/** Only the declared payload runs, and not on a member that leaves. */
function payloads(attempt: Attempt): string[] {
  const { before, after, settings } = attempt;
  const runs = ofMembers(attempt).filter(({ what }) => what.startsWith("deployed "));
  const isNew = ({ id, name, what }: Happening) => {
    const member = before.members.get(name);
    const version = member?.report["version"];
    // A container that keeps crashing has not said what it runs, and runs that again at each start.
    if (member?.id === id && version === undefined) return false;
    return what !== `deployed ${version ?? ""}`;
  };
  // A partial run may start a member with the previous files, and Swarm may roll a service back.
  const abandoned = isWhole(attempt)
    ? runs.filter((run) => run.what !== `deployed ${payloadOf(settings, run.name)}` && isNew(run))
    : [];
  const departing = runs.filter(
    (run) => isWhole(attempt) && isNew(run) && !after.members.has(run.name),
  );
  return [
    ...abandoned.map(({ name, what }) => `${name} has ${what}, which is not declared`),
    ...namesOf(departing).map((name) => `${name} has run the new payload, although it was leaving`),
  ];
}

/** Only a signal may leave a member between its deletion and its creation. */
function strandedMembers({ before, after, code, wasSignalled, output }: Attempt): string[] {
  if (code === 0 || wasSignalled) return [];
  const deleted = [...output.matchAll(/Container (\S+) deleted original/g)];
  const isReplaced = (name: string) =>
    deleted.some(([, resource]) => name.endsWith(`-${resource!}`));
  const members = [...before.members.keys()].filter(
    (name) => !after.members.has(name) && isReplaced(name),
  );
  const services = [...output.matchAll(/Service (\S+) deleted original/g)]
    .map(([, resource]) => resource!)
    .filter((resource) => !output.includes(`Service ${resource} created replacement`));
  return [...members, ...services].map((name) => `the failure has left ${name} deleted`);
}

/** An app that need not stop first always has an instance. */
function appsKeepRunning(attempt: Attempt): string[] {
  const { before, settings, happenings } = attempt;
  const instances = [...before.others.values()].filter(
    ({ role, isRunning }) => role === "app" && isRunning,
  );
  const isExclusive = ({ container }: Unit) =>
    "serf.stop-first" in container!.labels || container!.data!.length > 0;
  const mayStop = (group: string) => {
    const valueOf = (path: string) => valueAt(settings, `groups.${group}.${path}`);
    return (
      !valueOf("app") ||
      valueOf("count") === 0 ||
      ["stopFirst", "volumes"].some((key) => valueOf(`app.${key}`))
    );
  };
  if (replacesNetwork(attempt)) return [];
  return [...Map.groupBy(instances, ({ group }) => group)].flatMap(([group, own]) => {
    if (mayStop(group) || own.some(isExclusive)) return [];
    const running = new Set(own.map(({ id }) => id));
    for (const { id, what } of happenings.filter(
      (other) => other.role === "app" && other.group === group,
    )) {
      if (what === "start") running.add(id);
      if (what === "die") running.delete(id);
      if (running.size === 0) return `the app ${group} had no running instance`;
    }
    return [];
  });
}
