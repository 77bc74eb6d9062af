/** After exit 0, a stack is like a new one with the same settings. */
import { isMap } from "../../../../lib/system/json.ts";
import type { Config } from "../../support/project.ts";
import { secretValues, valueAt } from "../baseStack.ts";
import type { Snapshot, Unit } from "../snapshot.ts";

/** Values by subject, without what differs between any two stacks, and without what `auto` keeps. */
export type Fingerprint = ReadonlyMap<string, string>;

/** Labels that count a stack's history, or hash what is compared anyway. */
const historyLabels = /^(serf\.(state|generation|spec|secrets-revision)|com\.docker\.swarm\..*)$/;

/** Files that record a stack's history. */
const historyFiles = /\/(seal-.*|stack-id|rpc-token|roster.*|release.*)$/;

export function fingerprintOf(snapshot: Snapshot, settings: Config): Fingerprint {
  const { members, others, files, alive, networks } = snapshot;
  const facts: [string, unknown][] = [
    ["networks", networks.toSorted()],
    ...[...members, ...others].flatMap(([name, unit]) =>
      Object.entries(factsOf(unit)).map(([subject, value]): [string, unknown] => [
        `${name}: ${subject}`,
        value,
      ]),
    ),
    // The mask hides all other names of engines.
    ...[...members]
      .filter(([, { group }]) => valueAt(settings, `groups.${group}.on`) !== undefined)
      .map(([name, { container }]): [string, unknown] => [
        `${name}: engine`,
        container?.engine.name,
      ]),
    // No `up` waits for the gossip of the handler's tag. The member's own report has it.
    ...[...alive].map(([name, tags]): [string, unknown] => [
      `${name} as the seed sees it`,
      { ...tags, version: "" },
    ]),
    ...[...files]
      .filter(([name]) => !historyFiles.test(name))
      .map(([name, text]): [string, unknown] => [`file ${name}`, text]),
  ];
  const mask = maskFor(snapshot, settings);
  return new Map(facts.map(([subject, value]) => [mask(subject), mask(textOf(value))]));
}

function factsOf({ isRunning, report, inspected }: Unit): Record<string, unknown> {
  const reported = Object.fromEntries(
    Object.entries(report).filter(([subject]) => subject !== "data"),
  );
  if (inspected === undefined) return { isRunning };
  const { Id, Config, HostConfig, Mounts, NetworkSettings } = inspected;
  return {
    ...Config,
    ...HostConfig,
    ...reported,
    isRunning,
    Hostname: Id.startsWith(Config.Hostname) ? "<ID>" : Config.Hostname,
    Labels: Object.fromEntries(
      Object.entries(Config.Labels ?? {}).filter(([label]) => !historyLabels.test(label)),
    ),
    Mounts: Mounts.map(({ Name, Destination }) => `${Destination} from ${Name ?? "the host"}`),
    Networks: Object.entries(NetworkSettings.Networks ?? {}).map(([name, { Aliases }]) => [
      name,
      Aliases?.filter((alias) => !/^[\da-f]{12}$/.test(alias)),
    ]),
  };
}

/** Docker returns most lists in any order, and so they are sorted. */
function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  if (Array.isArray(value)) return `[${value.map(textOf).sort().join(", ")}]`;
  return isMap(value)
    ? textOf(Object.entries(value).map(([key, part]) => `${key}=${textOf(part)}`))
    : String(value);
}

function maskFor({ members, others }: Snapshot, settings: Config): (text: string) => string {
  const declared = JSON.stringify(settings);
  const unlessDeclared = (placeholder: string) => (found: string) =>
    declared.includes(found) ? found : placeholder;
  const owners = new Map(
    [...members, ...others].flatMap(([name, { container }]) =>
      Object.values(container?.addresses ?? {}).map((address) => [address, name]),
    ),
  );
  const seed = [...members.values()].find(({ role }) => role === "seed");
  const key = seed?.report["keys"]?.match(/"([^"]+)"/)?.[1];
  const configured = Object.entries(secretValues).find(([, value]) => value === key)?.[0];
  // A joiner stays on the engine that it got when it was added, unless its group chooses one.
  const ofEngine = /(?<=-config-|-data-|serf\.engine=)[ab]\b/g;
  // A proxy or a scheduler follows its members, unless each engine has one.
  const isOnOne = (name: string) => others.has(`${name}-a`) !== others.has(`${name}-b`);
  const withoutEngine = (text: string) =>
    text
      .replaceAll(ofEngine, "<engine>")
      .replaceAll(/([\w-]+)-[ab]\b/g, (found, name: string) =>
        isOnOne(name) ? `${name}-<engine>` : found,
      );
  // The tag of a workload's image also hashes whether its `image` has moved, or has followed another one.
  const isPulled = valueAt(settings, "groups.db.workload.image") !== undefined;
  return (text) =>
    withoutEngine(isPulled ? text.replaceAll(/(?<=:db\.workload-)[\da-f]{12}/g, "<hash>") : text)
      .replaceAll(key ?? "<no key>", `<key ${configured ?? "generated"}>`)
      .replaceAll(/\b10\.(83|213)\.\d+\.\d+\b/g, (address) =>
        owners.has(address) ? `<address of ${withoutEngine(owners.get(address)!)}>` : address,
      )
      .replaceAll(/\b10\.(83|213)\.\d+\./g, unlessDeclared("<subnet>."))
      .replaceAll(/\b2[3-7]\d{3}\b/g, unlessDeclared("<port>"))
      .replaceAll(/(editions\/[\da-f]{12})-[\da-f]{12}/g, "$1-<copy>")
      .replaceAll(/serf-bed\d*-\d/g, "<node that Swarm has chosen>")
      .replaceAll(/("host":")[\da-f]{12}"/g, '$1<ID>"')
      .replaceAll(/("rpc_auth":")[^"]+/g, "$1<token>")
      .replaceAll(/(serf\.state=)[\da-f-]{36}/g, "$1<state>")
      .replaceAll(/\b[\da-z]{25}\b/g, "<ID in the Swarm>")
      .replaceAll(/\b[\da-f]{64}\b/g, "<ID>");
}

/** Files that a new stack lacks are left out: Docker's API cannot delete them, and no member reads them. */
export function differences(found: Fingerprint, expected: Fingerprint): string[] {
  const subjects = new Set([
    ...expected.keys(),
    ...[...found.keys()].filter((key) => !key.startsWith("file ")),
  ]);
  const isUnit = (subject: string) => subject.endsWith(": isRunning");
  const isCompared = (subject: string) => {
    const unit = `${subject.split(": ")[0]!}: isRunning`;
    return isUnit(subject) || found.has(unit) === expected.has(unit);
  };
  return [...subjects]
    .filter((subject) => isCompared(subject) && found.get(subject) !== expected.get(subject))
    .map(
      (subject) => `${subject} ${describeDifference(found.get(subject), expected.get(subject))}`,
    );
}

function describeDifference(found = "<missing>", expected = "<missing>"): string {
  let same = 0;
  while (found[same] === expected[same]) same++;
  const excerpt = (text: string) => JSON.stringify(text.slice(Math.max(0, same - 60), same + 100));
  return `has ${excerpt(found)}, but in a new stack ${excerpt(expected)}`;
}
