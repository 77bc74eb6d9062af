/** While an `up` runs, the budget holds, a volume has one writer, and stop commands belong to stops. */
import { isAgentRole } from "../../../../lib/naming/labels.ts";
import { type Attempt, isWhole } from "../attempt.ts";
import { payloadOf, valueAt } from "../baseStack.ts";
import type { Unit } from "../snapshot.ts";
import type { Happening } from "../timeline.ts";

export function containedFindings(attempt: Attempt): string[] {
  return [
    budget,
    spread,
    writers,
    stopCommands,
    payloads,
    strandedMembers,
    appsKeepRunning,
  ].flatMap((check) => check(attempt));
}

const ofMembers = ({ happenings }: Attempt) => happenings.filter(({ role }) => isAgentRole(role));
const namesOf = (happenings: readonly Happening[]) => [
  ...new Set(happenings.map(({ name }) => name)),
];
const hasTasks = ({ settings }: Attempt) => settings["swarm"] === "services";

/** Pulumi then deletes all members first, which the review announces. */
const replacesNetwork = ({ preview = "" }: Attempt) => /The network \S+ is replaced/.test(preview);

/** The sets of members that have a limit, each with that limit. */
function limitsOf(
  attempt: Attempt,
): [title: string, limit: number, includes: (group: string) => boolean][] {
  const { maxUnavailable } = attempt.settings;
  const limit = typeof maxUnavailable === "number" ? maxUnavailable : Infinity;
  if (hasTasks(attempt)) {
    const groups = new Set(ofMembers(attempt).map(({ group }) => group));
    return [...groups].map((group) => [`the service ${group}`, limit, (other) => other === group]);
  }
  const promised = /at most (\d+) of \d+ (is|are) down/.exec(attempt.preview ?? "")?.[1];
  return [
    ["the cluster", limit, () => true],
    ["the group with data", replacesNetwork(attempt) ? Infinity : 1, (group) => group === "db"],
    ...(promised
      ? [["the headline", Number(promised), () => true] as ReturnType<typeof limitsOf>[number]]
      : []),
  ];
}

/** A member is down from its stop signal until its next container starts. One that leaves for good is down until it exits. */
function budget(attempt: Attempt): string[] {
  const happenings = ofMembers(attempt);
  const returns = ({ name, time }: Happening) =>
    happenings.some((other) => other.name === name && other.what === "start" && other.time > time);
  return limitsOf(attempt).flatMap(([title, limit, includes]) => {
    const down = new Set<string>();
    for (const happening of happenings.filter(({ group }) => includes(group))) {
      const { name, what } = happening;
      // Swarm removes surplus tasks at once, and a member that was down before takes no permit.
      const counts = returns(happening) || (!hasTasks(attempt) && title !== "the headline");
      if (what === "stop" && counts && wasServing(attempt, happening)) down.add(name);
      if (what === "start" || (what === "die" && !returns(happening))) down.delete(name);
      if (down.size > limit)
        return `${[...down].join(", ")} were down at once, but ${title} allows ${limit}`;
    }
    return [];
  });
}

/** Whether the container was a live and ready member before the `up`. */
function wasServing({ before }: Attempt, { id, name }: Happening): boolean {
  const { id: known, container } = before.members.get(name) ?? {};
  const tags = [...before.alive].find(
    ([member]) => container && member.startsWith(container.name),
  )?.[1];
  return known === id && tags !== undefined && tags["ready"] !== "false";
}

/** A bad version reaches no more members than may be down. */
function spread(attempt: Attempt): string[] {
  const isBroken = valueAt(attempt.settings, "groups.db.workload.environment.BROKEN") !== undefined;
  const reached = ofMembers(attempt).filter(({ what, group, name }) => {
    const isBad = isBroken ? what === "create" && group === "db" : what === "refused bad";
    // A new member has nothing to lose, and the members that have a bad payload already repeat it.
    return (
      isBad &&
      attempt.before.members.has(name) &&
      (isBroken || payloadOf(attempt.settings) === "bad")
    );
  });
  return limitsOf(attempt)
    .filter(([title]) => title !== "the headline")
    .flatMap(([title, limit, includes]) => {
      const names = namesOf(reached.filter(({ group }) => includes(group)));
      return names.length > limit
        ? `a bad version has reached ${names.join(", ")}, but ${title} allows ${limit}`
        : [];
    });
}

function writers(attempt: Attempt): string[] {
  const { before, dataVolumes } = attempt;
  const running = new Set(
    [...before.members.values()].filter(({ isRunning }) => isRunning).map(({ id }) => id),
  );
  return ofMembers(attempt).flatMap(({ id, name, what }) => {
    if (what === "die" || what === "start") running.delete(id);
    if (what !== "start") return [];
    const volume = dataVolumes.get(id);
    const isInUse = [...running].some((other) => dataVolumes.get(other) === volume);
    running.add(id);
    return volume && isInUse
      ? `${name} has started while another container was writing ${volume}`
      : [];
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
  const expected = hasCommands && isOrderly && !hasTasks(attempt) ? stops : [];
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
  const declared = `deployed ${payloadOf(settings)}`;
  const runs = ofMembers(attempt).filter(({ what }) => what.startsWith("deployed "));
  const isNew = ({ name, what }: Happening) =>
    what !== `deployed ${before.members.get(name)?.report["version"] ?? ""}`;
  // A partial run may start a member with the previous files, and Swarm may roll a service back.
  const abandoned = isWhole(attempt)
    ? runs.filter((run) => run.what !== declared && isNew(run))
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
  const isReplaced = (name: string) =>
    new RegExp(`Container \\S*${name.split("-").slice(-2).join("-")} deleted original`).test(
      output,
    );
  return [...before.members.keys()]
    .filter((name) => !after.members.has(name) && isReplaced(name))
    .map((name) => `the failure has left ${name} deleted`);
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
