// Any change, in a whole or a partial run, and then the way back or on. The checks need no expected values.
import { expect, test, vi } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import { type Config, type Payload, useModel, type Version } from "./model.ts";
import { payloadFor } from "./model/config.ts";

const model = useModel();

/** These later ones have found errors. */
const keptSeeds = [66, 105, 107, 146];
const count = Number(process.env["SERF_WALK_STEPS"] ?? 30);
const seeds = process.env["SERF_RANDOM_SEED"]
  ? [Number(process.env["SERF_RANDOM_SEED"])]
  : [...new Set([...Array.from({ length: count }, (_, index) => index + 1), ...keptSeeds])];

type Pick = <T>(...choices: T[]) => T;

const groupOf = (member: string) => member.split("-")[0]!;

const membersOf = ({ groups }: Config) =>
  Object.entries(groups).flatMap(([group, { count }]) =>
    Array.from({ length: count }, (_, index) => `${group}-${index + 1}`),
  );

function firstConfig(pick: Pick): Config {
  const commands = { hasPreStopCommand: true, hasLeaveCommand: pick(false, true) };
  return {
    maxUnavailable: pick(1, undefined, 2, Infinity),
    groups: {
      plain: { count: 2, version: {}, isPlain: true },
      db: { count: 3, version: {}, hasQuorum: true, ...commands },
      web: { count: pick(2, 3), version: {}, after: pick([], ["db"]) },
    },
    payload: { name: "first", ...pick({}, { needs: "db" }) },
    hasSeedHandler: pick(false, true),
  };
}

function changeOf(config: Config, pick: Pick) {
  const name = pick("plain", "db", "db", "web");
  const group = config.groups[name]!;
  const withGroup = (fields: object) => ({
    groups: { ...config.groups, [name]: { ...group, ...fields } },
  });
  const withVersion = (version: Version) => ({
    ...withGroup({ version }),
    isUnexpected: pick(false, false, true),
  });
  const withPayload = (fields: Partial<Payload>) => ({
    payload: { ...config.payload, name: `${config.payload!.name}+`, ...fields },
  });
  const good = (what: string, fields: Partial<Config>) => ({ what, fields, isGood: true });
  const bad = (what: string, fields: Partial<Config>) => ({ what, fields, isGood: false });
  const flaw = pick("fails", "breaks", "poisons");
  const badVersion = pick<Version>({ startsIn: Infinity }, { exitsAfter: 1 }, { poisons: true });
  return pick(
    good("nothing", {}),
    good(`a version of ${name}`, withVersion({})),
    good(`a version of ${name}`, withVersion({})),
    good("a payload", withPayload({})),
    good("a canary", { canary: withPayload({}).payload }),
    good(
      `a version of ${name} and more members`,
      withGroup({ version: {}, count: group.count + 1 }),
    ),
    good(`fewer members of ${name}`, withGroup({ count: Math.max(group.count - 1, 2) })),
    bad(`a version of ${name} with ${Object.keys(badVersion).join()}`, withVersion(badVersion)),
    bad(`a canary that ${flaw}`, { canary: withPayload({ flaw }).payload }),
    bad(`a payload that ${flaw}`, withPayload({ flaw })),
  );
}

function scopeOf(config: Config, pick: Pick): Partial<Config> {
  const members = membersOf(config);
  const added = members.filter((name) => !model().containers.has(name));
  const member = pick("seed", ...members);
  const hasDependents = pick(false, true);
  // Pulumi cannot leave out a new resource without its dependents.
  const exclusion = { excluded: added.length > 0 ? added : [member] };
  return pick<Partial<Config>>(
    {},
    {},
    added.length > 0 ? {} : { targets: [member], hasDependents },
    { ...exclusion, hasDependents: hasDependents || added.length > 0 },
  );
}

/** Whether a member does its job. */
function serves(name: string): boolean {
  const container = model().find(name);
  if (container === undefined || !model().isRunning(container)) return false;
  const isPlain = ["seed", "plain"].includes(container.group);
  return isPlain ? model().hasRun(name, container.payload) : model().isReady(name);
}

/** Runs an `up`, and returns its error and the invariants that it has violated. */
async function watchUp(config: Config, failingCommand?: string) {
  const violations: string[] = [];
  const check = (holds: boolean, invariant: string) => holds || violations.push(invariant);
  const before = model().all.map(({ name }) => name);
  const wasHealthy = before.every(serves);
  const prepared = new Set<string>();
  const disturbed = new Set<string>();
  const disturb = (name: string) => {
    // By default, these small groups each have one permit.
    const { maxUnavailable } = config;
    const rivals = [...disturbed].filter(
      (other) => maxUnavailable !== undefined || groupOf(other) === groupOf(name),
    );
    const down = rivals.filter((other) => other !== name && !serves(other));
    check(
      !wasHealthy || down.length < (maxUnavailable ?? 1),
      `budget: ${name} went while ${down.join()} were down`,
    );
    disturbed.add(name);
  };
  const stop = (name: string) =>
    check(
      prepared.delete(name) || groupOf(name) !== "db" || !serves(name),
      `stop: ${name} was stopped without its command`,
    );
  model().onPreStop = (name) => {
    check(
      prepared.size === 0,
      `stop: the command ran in ${name} before ${[...prepared].join()} stopped`,
    );
    if (name === failingCommand) throw new Error("no replica");
    prepared.add(name);
  };
  model().onPayload = disturb;
  model().onLeave = stop;
  model().onTake = (name) => {
    stop(name);
    disturb(name);
  };
  const error = await model().up(config);
  for (const name of prepared) violations.push(`stop: the command ran in ${name}, which stayed`);
  for (const name of before.filter((name) => membersOf(config).includes(name)))
    check(model().containers.has(name), `stranded: ${name} was deleted, and not created`);
  return { error, violations, wasHealthy, hasChanged: disturbed.size + model().left.length > 0 };
}

/** The members that Pulumi has not left out, and that lack something. */
function outdatedMembers(config: Config): string[] {
  const isPartial = config.targets !== undefined || config.excluded !== undefined;
  return membersOf(config)
    .filter((name) => model().included.includes(name))
    .filter((name) => {
      const { version, payload } = model().containers.get(name) ?? {};
      const hasPayload = isPartial || payload === payloadFor(config, name);
      return version !== config.groups[groupOf(name)]!.version || !hasPayload;
    });
}

test.each(seeds)("the invariants hold in the transition %d", async (seed) => {
  const random = randomNumbers(seed);
  const pick: Pick = (...choices) => choices[Math.floor(random() * choices.length)]!;
  const first = firstConfig(pick);
  expect(await model().up(first)).toBeUndefined();
  await vi.advanceTimersByTimeAsync(20_000);

  const { what, fields, isGood } = changeOf(first, pick);
  const changed = { ...first, ...fields };
  const scope = scopeOf(changed, pick);
  // After an outage all members would have the poison, and work together.
  const outage = what.includes("poisons") ? "none" : "outage";
  const accident = pick("none", "none", "none", "failing command", outage);
  if (accident === "outage") {
    // A member that is down cannot run its leaveCommand, and rightly stays.
    const stays = (name: string) => membersOf(changed).includes(name);
    for (const container of model().all)
      container.isKilled = container.group === "db" && stays(container.name);
    // As after a restart of the host, the handlers run again.
    for (const container of model().all) container.handled = undefined;
    await vi.advanceTimersByTimeAsync(20_000);
  }
  const failingCommand = accident === "failing command" ? pick("db-2", "db-3") : undefined;
  const story = `${what}, with ${JSON.stringify({ ...scope, accident, isUnexpected: changed.isUnexpected, budget: first.maxUnavailable })}`;

  const config = { ...changed, ...scope };
  const { error, violations, wasHealthy, hasChanged } = await watchUp(config, failingCommand);
  const isRefused = error?.startsWith("With --target or --exclude") === true;
  const isWhole = Object.keys(scope).length === 0;
  if (isRefused && hasChanged) violations.push("refusal: it came after a change");
  if (error !== undefined && isGood && !isRefused && !failingCommand && (wasHealthy || isWhole))
    violations.push(`progress: ${error}`);
  if (error === undefined && outdatedMembers(config).length > 0)
    violations.push(`honesty: the \`up\` succeeded without ${outdatedMembers(config).join()}`);
  expect(violations.join("; "), story).toBe("");

  await vi.advanceTimersByTimeAsync(pick(1000, 30_000));
  const last = isGood ? pick(first, changed) : first;
  const repair = await watchUp(last);
  await vi.advanceTimersByTimeAsync(20_000);
  if (repair.error !== undefined) repair.violations.push(`a way out: ${repair.error}`);
  const broken = [...outdatedMembers(last), ...membersOf(last).filter((name) => !serves(name))];
  if (repair.error === undefined && broken.length > 0)
    repair.violations.push(`honesty: the \`up\` succeeded without ${broken.join()}`);
  expect(repair.violations.join("; "), `after ${story}`).toBe("");
});
