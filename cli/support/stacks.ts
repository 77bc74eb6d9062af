/** The stacks of an engine: lists them, and takes down those that have outlived their ttl. */
import { existsSync } from "node:fs";
import { agentFiles, livingAgent } from "../../lib/serf/process.ts";
import {
  labelsOf,
  projectLabel,
  stackLabel,
  ownerLabel,
  ttlLabel,
} from "../../lib/naming/labels.ts";
import { namesOf, project } from "../../lib/naming/names.ts";
import {
  describeObjects,
  isAppVolume,
  readObjects,
  type DockerObjects,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import { engine } from "../../lib/docker/api.ts";
import { agentsAmong, type FoundLabels } from "../../lib/docker/found.ts";
import { listContainers, listNetworks, listVolumes } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/host/errors.ts";
import { foreground } from "../../lib/host/foreground.mjs";
import { print } from "../../lib/host/printable.ts";
import { forEachParallel } from "../../lib/host/run.ts";
import { formatTable } from "../../lib/host/table.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { ttlSeconds } from "../../lib/settings/parts.ts";
import { listSwarmLeases } from "../../lib/cluster/swarm/inventory.ts";
import { askAtTerminal } from "./stack/question.ts";
import { keptVolumes, ownerOf, readStack, readState, stacksThatAreUp } from "./stack/state.ts";

/** A stack as `--json` prints it. */
export type ListedStack = EngineStack & {
  /** Where its state is: in this backend, in another one, or in this one without being readable. */
  readonly state: "here" | "elsewhere" | "unreadable";
};

type EngineStack = ReturnType<typeof stacksIn>[number]["stack"];

export function tableOf(stacks: readonly ListedStack[]): string {
  if (stacks.length === 0) return "The engine has no stacks.";
  return formatTable([
    ["STACK", "MEMBERS", "AGE", "OWNER", "TTL", "STATE"],
    ...stacks.map(({ name, members, running, age, owner, ttl, hasEnded, state }) => [
      name,
      `${running}/${members}`,
      ageText(age),
      owner ?? "-",
      (ttl ?? "-") + (hasEnded ? ", ended" : ""),
      state,
    ]),
  ]);
}

/** A duration in the largest unit of which there are at least two. */
export function ageText(seconds: number | null): string {
  if (seconds === null) return "-";
  const units = Object.entries({ d: 86_400, h: 3600, m: 60 });
  const [unit, size] = units.find(([, size]) => seconds >= 2 * size) ?? (["s", 1] as const);
  return `${Math.floor(seconds / size)}${unit}`;
}

/** How many states are read at once; each takes a run of Pulumi. */
const readers = 4;

/** The stacks, and the volumes with data of apps that no container has. */
export async function readStacks(env: NodeJS.ProcessEnv) {
  const [containers, networks, volumes, unused, swarmLeases, info, up] = await Promise.all([
    listContainers({}),
    listNetworks(),
    listVolumes(),
    listVolumes(true),
    listSwarmLeases(),
    engine({ method: "GET", path: "/info" }),
    stacksThatAreUp(env),
  ]);
  const now = Date.parse((info as { readonly SystemTime: string }).SystemTime);
  const found = stacksIn({ containers, networks, volumes, swarmLeases }, now);
  const stacks: ListedStack[] = [];
  await forEachParallel([...found.entries()], readers, async ([index, { stack, ids }]) => {
    const isUp = up.includes(stack.name);
    const state = isUp ? await whereStateIs(stack.name, ids, env) : "elsewhere";
    stacks[index] = { ...(state === "here" ? withHostAgent(stack) : stack), state };
  });
  const kept = unused.filter((volume) => {
    const stack = stackOf(volume);
    return stack !== undefined && isAppVolume(labelsOf(project, stack), volume.name);
  });
  return { stacks, kept };
}

/** Another clone may have a stack of the same name on this engine, so the name alone proves nothing. */
async function whereStateIs(
  name: string,
  ids: ReadonlySet<string>,
  env: NodeJS.ProcessEnv,
): Promise<ListedStack["state"]> {
  const { resources, fault } = await readState(name, env);
  if (fault !== undefined) return "unreadable";
  return readRecordedState(resources).ids.isDisjointFrom(ids) ? "elsewhere" : "here";
}

/** Adds the host's agent, which the engine does not know if it is a process. */
function withHostAgent(stack: EngineStack): EngineStack {
  const { hostAgentDir } = namesOf(project, stack.name);
  if (!existsSync(agentFiles(hostAgentDir).process)) return stack;
  const running = stack.running + (livingAgent(hostAgentDir) === undefined ? 0 : 1);
  return { ...stack, members: stack.members + 1, running };
}

export interface EngineContent extends Pick<DockerObjects, "containers" | "networks" | "volumes"> {
  /** The labels of the leases in its Swarm. */
  readonly swarmLeases: readonly FoundLabels[];
}

/**
 * The project's stacks by name. One of which only the data or an image is left is none.
 *
 * @param now in milliseconds of the engine's clock.
 */
export function stacksIn(content: EngineContent, now: number) {
  const { containers, networks, volumes, swarmLeases } = content;
  const members = agentsAmong(containers);
  const leases = [
    ...volumes.filter((one) => one.name === namesOf(project, stackOf(one) ?? "").lease),
    ...swarmLeases.map((labels) => ({ labels })),
  ];
  const names = new Set([...members, ...networks, ...leases].flatMap((one) => stackOf(one) ?? []));
  return [...names].sort().map((name) => {
    const own = members.filter((one) => stackOf(one) === name);
    const things = [...own, ...networks.filter((one) => stackOf(one) === name)];
    const times = things.flatMap(({ created }) => created ?? []);
    const created = times.length === 0 ? null : Math.min(...times);
    const age = created === null ? null : Math.max(0, Math.floor((now - created) / 1000));
    const lease = leases.find((one) => stackOf(one) === name)?.labels;
    const ttl = lease?.[ttlLabel] ?? null;
    const stack = {
      name,
      /** Its members, and how many of them are running. */
      members: own.length,
      running: own.filter(({ isRunning }) => isRunning).length,
      /** When it was created, and the seconds since then, both by the engine's clock; null, as the next, if that does not show. */
      created: created === null ? null : new Date(created).toISOString(),
      age,
      owner: lease?.[ownerLabel] ?? null,
      ttl,
      /** Whether it has outlived its ttl. One without a ttl, or of unknown age, never has. */
      hasEnded: age !== null && age >= (ttlSeconds(ttl ?? "") ?? Infinity),
    };
    // By the IDs of its containers and networks a state can be recognized.
    return { stack, ids: new Set(things.map(({ id }) => id)) };
  });
}

/** The name of the stack to which an object belongs; undefined if it is none of this project. */
function stackOf({ labels }: { readonly labels: FoundLabels }): string | undefined {
  return labels[projectLabel] === project ? labels[stackLabel] : undefined;
}

// Takes down stacks that have outlived their ttl.

/**
 * Which of the stacks that have ended are taken down, and why others are not: those that are somebody else's, and those that
 * should be.
 */
export function pruningOf(stacks: readonly ListedStack[]) {
  const ended = stacks.filter(({ hasEnded }) => hasEnded);
  const from = (state: ListedStack["state"]) => ended.filter((stack) => stack.state === state);
  return {
    expired: from("here"),
    skipped: from("elsewhere").map(
      (stack) => `${sentenceOf(stack)}. Its state is in another backend, so it is left alone.`,
    ),
    faults: from("unreadable").map(
      (stack) =>
        `${sentenceOf(stack)}. Its state cannot be read, so it is left alone; ` +
        `\`npm stop -- --stack ${stack.name}\` says why.`,
    ),
  };
}

/** The beginning of a sentence. */
export function sentenceOf({ name, owner, age, ttl }: ListedStack): string {
  const whose = owner === null ? "" : ` of ${owner}`;
  return `Stack ${name}${whose} is ${ageText(age)} old, and its ttl is ${ttl!}`;
}

/** The exit code is 1 if a stack that should be taken down was not. */
export async function prune(
  stacks: readonly ListedStack[],
  env: NodeJS.ProcessEnv,
  isSure: boolean,
  removesAppData: boolean,
): Promise<number> {
  const { expired, skipped, faults } = pruningOf(stacks);
  for (const sentence of [...skipped, ...faults]) print(sentence);
  if (expired.length === 0) {
    if (skipped.length + faults.length === 0) print("No stack has outlived its ttl.");
    return faults.length === 0 ? 0 : 1;
  }
  const options = ["--yes", ...(removesAppData ? ["--volumes"] : [])];
  const lines: string[] = [];
  for (const stack of expired) {
    lines.push(`${sentenceOf(stack)}. It has`);
    lines.push(...(await thingsOf(stack.name, env, removesAppData)));
  }
  const isMeant = await askAtTerminal(
    lines.join("\n"),
    expired.length === 1 ? "Take it down?" : `Take all ${expired.length} down?`,
    `Nothing was removed. \`npm run stacks -- --prune ${options.join(" ")}\` takes them down.`,
    { isSure },
  );
  if (!isMeant) return 1;
  const { failed, left } = await takeDown(
    expired.map(({ name }) => name),
    // A process of its own, as the user would run it: each stack may use another engine.
    (name) => foreground(process.execPath, ["cli/stop.ts", "--stack", name, ...options]),
  );
  if (left.length > 0) print(`Interrupted; these are left alone: ${left.join(", ")}.`);
  if (failed.length > 0) {
    throw new UserError(
      `${failed.length} of ${expired.length} stacks could not be taken down: ${failed.join(", ")}. The reasons are above.`,
    );
  }
  return faults.length === 0 ? 0 : 1;
}

/** Takes stacks down one after the other. A signal to end leaves those alone that were not begun. */
export async function takeDown(names: readonly string[], run: (name: string) => Promise<number>) {
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  const interruption = new AbortController();
  const interrupt = () => interruption.abort();
  for (const signal of signals) process.on(signal, interrupt);
  const failed: string[] = [];
  const left: string[] = [];
  for (const name of names) {
    if (interruption.signal.aborted) left.push(name);
    else if ((await run(name)) !== 0) failed.push(name);
  }
  for (const signal of signals) process.off(signal, interrupt);
  return { failed, left };
}

/** What a stack has, without what is kept when it is destroyed; one line per thing. */
async function thingsOf(stack: string, env: NodeJS.ProcessEnv, removesAppData: boolean) {
  const place = await readStack(stack, env);
  const things = await readObjects(ownerOf(place).labels, place.settings.engines);
  const removed = withoutVolumes(things, keptVolumes(place, removesAppData));
  return describeObjects(removed).map((line) => `  - ${line}`);
}
