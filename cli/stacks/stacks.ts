/** Lists the stacks on a Docker engine, and destroys those whose TTL has expired. */
import { existsSync } from "node:fs";
import { stateResources } from "../../lib/cluster/state/resources.ts";
import { type Engine, environmentFor } from "../../lib/docker/engine.ts";
import { enginesFrom } from "../../lib/docker/storedEngines.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { isInstalled, ownPath } from "../../lib/pulumi/packageFolder.ts";
import { agentFiles, readRunningAgent } from "../../lib/serf/process.ts";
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
  isDataVolume,
  type DockerObjects,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import { agentsAmong, type FoundLabels } from "../../lib/docker/found.ts";
import { listContainers, listNetworks, listVolumes } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/system/errors.ts";
import { foreground } from "../../lib/system/foreground.mjs";
import { parseStackName, withOrganization } from "../../lib/pulumi/organization.ts";
import { onOneLine, print } from "../../lib/output/printable.ts";
import { mapParallel } from "../../lib/system/run.ts";
import { formatTable } from "../../lib/output/table.ts";
import { usedVolumes } from "../../lib/cluster/data/usedVolumes.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { ttlSeconds } from "../../lib/settings/ownership.ts";
import { listSwarmOwnershipRecords } from "../../lib/cluster/swarm/inventory.ts";
import { interruptible } from "../../lib/system/interruptible.ts";
import { confirmAtTerminal } from "../stack/question.ts";
import { keptVolumes, ownerOf } from "../stack/owner.ts";
import { noState, readStack, readState, type StackState, stacksThatAreUp } from "../stack/state.ts";
import { foreignAmong, ownObjects } from "../stop/destroy.ts";

/** A stack as the command lists it. */
export type ListedStack = EngineStack & {
  /** Where the stack's state is: in this backend, in another backend, or in this backend but unreadable. */
  readonly state: "here" | "elsewhere" | "unreadable";
};

interface EngineStack {
  readonly name: string;
  /** The number of members, and of running members. */
  readonly members: number;
  readonly running: number;
  /** The creation time, and the age in seconds, by the Docker engine's clock; null if unknown. */
  readonly created: string | null;
  readonly age: number | null;
  readonly owner: string | null;
  readonly ttl: string | null;
  /** Whether the TTL has expired. Always false for a stack without a TTL or of unknown age. */
  readonly hasEnded: boolean;
}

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
const readConcurrency = 4;

/** Returns the stacks, and the data volumes that neither a container nor a state uses. */
export async function readStacks(engine: Engine, env: NodeJS.ProcessEnv) {
  const [containers, networks, volumes, unused, swarmOwnershipRecords, info, up] =
    await Promise.all([
      listContainers(engine, {}),
      listNetworks(engine),
      listVolumes(engine),
      listVolumes(engine, true),
      listSwarmOwnershipRecords(engine),
      engine.client.request({ method: "GET", path: "/info" }),
      stacksThatAreUp(env),
    ]);
  const now = Date.parse((info as { readonly SystemTime: string }).SystemTime);
  const found = stacksIn({ containers, networks, volumes, swarmOwnershipRecords }, now);
  const declared = new Set<string>();
  const stacks = await mapParallel(found, readConcurrency, async ({ stack, ids }) => {
    // Pulumi lists the stacks of all organizations. The state that is read is the one in the command's organization.
    const isUp = up.some((name) => parseStackName(name).name === stack.name);
    const recorded = isUp ? await readState(stack.name, env) : noState;
    for (const { name } of usedVolumes(stateResources(recorded.resources))) declared.add(name);
    const state = locateState(recorded, ids);
    return { ...(state === "here" ? withHostAgent(stack) : stack), state };
  });
  const kept = unused.filter((volume) => {
    const stack = stackOf(volume);
    if (stack === undefined || declared.has(volume.name)) return false;
    return isDataVolume(labelsOf(project, stack), volume.name);
  });
  return { stacks, kept };
}

/** Another clone may have a stack of the same name on this engine, so the name alone proves nothing. */
function locateState(
  { resources, stateError }: StackState,
  ids: ReadonlySet<string>,
): ListedStack["state"] {
  if (stateError !== undefined) return "unreadable";
  return readRecordedState(resources).ids.isDisjointFrom(ids) ? "elsewhere" : "here";
}

/** Adds the host agent, which the engine does not know if it is a process. */
function withHostAgent(stack: EngineStack): EngineStack {
  const { hostAgentDir } = namesOf(project, stack.name);
  if (!existsSync(agentFiles(hostAgentDir).process)) return stack;
  const running = stack.running + (readRunningAgent(hostAgentDir) === undefined ? 0 : 1);
  return { ...stack, members: stack.members + 1, running };
}

export interface EngineContent extends Pick<DockerObjects, "containers" | "networks" | "volumes"> {
  /** The labels of the ownership records in the engine's Swarm. */
  readonly swarmOwnershipRecords: readonly FoundLabels[];
}

/**
 * The project's stacks, sorted by name. Leftover data or images alone do not count as a stack.
 *
 * @param now the Docker engine's time, in milliseconds.
 */
export function stacksIn(
  content: EngineContent,
  now: number,
): { readonly stack: EngineStack; readonly ids: Set<string> }[] {
  const { containers, networks, volumes, swarmOwnershipRecords } = content;
  const members = agentsAmong(containers);
  const ownershipRecords = [
    ...volumes.filter(
      (object) => object.name === namesOf(project, stackOf(object) ?? "").ownership,
    ),
    ...swarmOwnershipRecords.map((labels) => ({ labels })),
  ];
  const names = new Set(
    [...members, ...networks, ...ownershipRecords].flatMap((object) => stackOf(object) ?? []),
  );
  return [...names].sort().map((name) => {
    const stackMembers = members.filter((object) => stackOf(object) === name);
    const objects = [...stackMembers, ...networks.filter((object) => stackOf(object) === name)];
    const times = objects.flatMap(({ created }) => created ?? []);
    const created = times.length === 0 ? null : Math.min(...times);
    const age = created === null ? null : Math.max(0, Math.floor((now - created) / 1000));
    const recordLabels = ownershipRecords.find((object) => stackOf(object) === name)?.labels;
    const ttl = recordLabels?.[ttlLabel] ?? null;
    const stack = {
      name,
      members: stackMembers.length,
      running: stackMembers.filter(({ isRunning }) => isRunning).length,
      created: created === null ? null : new Date(created).toISOString(),
      age,
      owner: recordLabels?.[ownerLabel] ?? null,
      ttl,
      hasEnded: age !== null && age >= (ttlSeconds(ttl ?? "") ?? Infinity),
    };
    // The IDs of the containers and networks identify the state that created them.
    return { stack, ids: new Set(objects.map(({ id }) => id)) };
  });
}

/** The name of the stack that an object belongs to; undefined if the object is not part of this project. */
function stackOf({ labels }: { readonly labels: FoundLabels }): string | undefined {
  return labels[projectLabel] === project ? labels[stackLabel] : undefined;
}

// Pruning of expired stacks.

/**
 * Sorts the expired stacks into those to destroy, those skipped because another backend has their state, and those that
 * cannot be destroyed because their state is unreadable.
 */
export function planPruning(stacks: readonly ListedStack[]) {
  const ended = stacks.filter(({ hasEnded }) => hasEnded);
  const from = (state: ListedStack["state"]) => ended.filter((stack) => stack.state === state);
  return {
    expired: from("here"),
    skipped: from("elsewhere").map(
      (stack) => `${describeExpiry(stack)}. Its state is in another backend, so it is left alone.`,
    ),
    errors: from("unreadable").map(
      (stack) =>
        `${describeExpiry(stack)}. Its state cannot be read, so it is left alone; ` +
        `${ownCommand("stop", `--stack ${stack.name}`)} says why.`,
    ),
  };
}

/** Describes a stack's age and TTL, without a final period. */
export function describeExpiry({ name, owner, age, ttl }: ListedStack): string {
  const ownerText = owner === null ? "" : ` of ${owner}`;
  return onOneLine(`Stack ${name}${ownerText} is ${ageText(age)} old, and its ttl is ${ttl!}`);
}

/** Returns exit code 1 if an expired stack could not be destroyed. */
export async function prune(
  engine: Engine,
  stacks: readonly ListedStack[],
  env: NodeJS.ProcessEnv,
  isSure: boolean,
  removesData: boolean,
): Promise<number> {
  const { expired, skipped, errors } = planPruning(stacks);
  for (const sentence of [...skipped, ...errors]) print(sentence);
  if (expired.length === 0) {
    if (skipped.length + errors.length === 0) print("No stack has outlived its ttl.");
    return errors.length === 0 ? 0 : 1;
  }
  const options = ["--yes", ...(removesData ? ["--volumes"] : [])];
  const lines: string[] = [];
  for (const stack of expired) {
    lines.push(`${describeExpiry(stack)}. It has`);
    lines.push(...(await describeRemovals(engine, stack.name, env, removesData)));
  }
  const isConfirmed = await confirmAtTerminal(
    lines.join("\n"),
    expired.length === 1 ? "Take it down?" : `Take all ${expired.length} down?`,
    `Nothing was removed. ${ownCommand("stacks", `--prune ${options.join(" ")}`)} takes them down.`,
    { isSure },
  );
  if (!isConfirmed) return 1;
  const stop = isInstalled ? [ownPath("dist/cli/installed.js"), "stop"] : ["cli/stop.ts"];
  const { failed, left } = await takeDown(
    expired.map(({ name }) => name),
    // Use a separate process, as the user would: each stack may use a different Docker engine.
    (name) =>
      foreground(process.execPath, [...stop, "--stack", withOrganization(name), ...options], {
        env: environmentFor(engine),
      }),
  );
  if (left.length > 0) print(`Interrupted; these are left alone: ${left.join(", ")}.`);
  if (failed.length > 0) {
    throw new UserError(
      `${failed.length} of ${expired.length} stacks could not be taken down: ${failed.join(", ")}. The reasons are above.`,
    );
  }
  return errors.length + left.length === 0 ? 0 : 1;
}

/** Destroys stacks sequentially. After a termination signal, the stacks not yet started are skipped. */
export async function takeDown(names: readonly string[], run: (name: string) => Promise<number>) {
  const failed: string[] = [];
  const left: string[] = [];
  await interruptible(async (signal) => {
    for (const name of names) {
      if (signal.aborted) left.push(name);
      else if ((await run(name)) !== 0) failed.push(name);
    }
  });
  return { failed, left };
}

/** Lists the Docker objects that destroying a stack removes, one per line. */
async function describeRemovals(
  engine: Engine,
  stack: string,
  env: NodeJS.ProcessEnv,
  removesData: boolean,
) {
  const target = await readStack(stack, env);
  const objects = await ownObjects(ownerOf(target), enginesFrom(target.settings.engines, engine));
  const isKept = keptVolumes(target, removesData);
  const foreign = foreignAmong(objects, target).map(({ name }) => name);
  const removed = withoutVolumes(objects, (name) => isKept(name) || foreign.includes(name));
  return describeObjects(removed).map((line) => `  - ${line}`);
}
