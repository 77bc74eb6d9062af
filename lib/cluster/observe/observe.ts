/** Inspects a running cluster, read-only, for drift that the Docker engine's inventory does not show. */
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import { keyringPath } from "../../serf/config.ts";
import { parseKeyring, sealedGeneration } from "../../serf/keyring.ts";
import { agentFiles, runsInAnotherFolder, readRunningAgent } from "../../serf/process.ts";
import type { Member } from "../../serf/members.ts";
import { hasEditions } from "../editions/volume.ts";
import { readConfigVolume } from "../containers/configVolume.ts";
import { findDriftedContainers, type Edit, type ExpectedContainer } from "../containers/edits.ts";
import {
  agentsAmong,
  runningAgentContainers,
  type FoundContainer,
  type Inventory,
} from "../../docker/found.ts";
import { firstAnswer, mapParallel } from "../../system/run.ts";
import { type AgentView, canTalk, leadingView, readAgentView } from "../membership/agentView.ts";
import { byName, findUnexpectedMembers, withLeavesSeenBy } from "../membership/compare.ts";
import {
  hostProcessIn,
  type NamedAgent,
  namedAgent,
  otherMembers,
  ownMembers,
  suffixesOf,
} from "../membership/own.ts";
import { type HostView, membersSeenBy } from "../membership/views.ts";
import { type HostAgentInput, runsAsDeclared } from "../hostAgent/hostAgent.ts";
import type { DeclaredState } from "../state/declared.ts";
import { agentDrift, driftedFiles, type ObservedCluster } from "./observedCluster.ts";

/** What is known about the cluster before it is inspected. */
interface KnownCluster {
  /** The host agent, if it runs as a process. */
  readonly host: HostView;
  /** Returns a container's inputs; undefined if it is unknown, or the container will be replaced anyway. */
  readonly expectedFor: (container: FoundContainer) => ExpectedContainer | undefined;
  /** The names of external agents that may join. Default: none. */
  readonly guests?: readonly string[] | undefined;
  /** The declared members, whose names count where no agent exists. Default: none. */
  readonly declared?: readonly NamedAgent[] | undefined;
  /** What the commands in the state have given the members. Default: nothing. */
  readonly written?: DeclaredState;
}

/** Milliseconds until an agent must answer, on an idle host and on an overloaded one. */
const [answerTimeout, overloadedTimeout] = [3000, 30_000];

/** An agent counts as hung once it has had this many times as long as the first one took. */
const patienceFactor = 10;

/** How many agents are asked one after the other. */
const maxAgentsQueried = 3;

/** How many requests are sent to the engine at once. */
const maxConcurrentRequests = 16;

/** @throws EngineError if the Docker engine does not respond. An unresponsive agent is drift, but only if another one answers. */
export async function observeCluster(
  inventory: Inventory,
  { host, expectedFor, guests = [], declared = [], written }: KnownCluster,
): Promise<ObservedCluster> {
  const { containers } = inventory;
  const agents = runningAgentContainers(containers);
  const [drifted, { view: firstView, timeout }] = await Promise.all([
    findDriftedContainers(agents, expectedFor),
    readFirstView(agents),
  ]);
  // An agent without a network still sees all members alive: it cannot send probes, so none of them fails.
  const isCutOff = ({ name }: { readonly name: string }) =>
    drifted.get(name)?.some(({ what }) => what === "networks") ?? false;
  const connected = agents.filter((agent) => !isCutOff(agent));
  const view =
    firstView && isCutOff(firstView) ? await firstResponse(connected, readViewQuickly) : firstView;
  const named = [...declared, ...agentsAmong(containers).map(namedAgent), ...hostProcessIn(host)];
  const isShared = suffixesOf(named).length > 0;
  const members = view && ownMembers(await confirmedMembers(view, agents, named), named, guests);
  const { files, filesOn } = await filesOf(containers, view, written);
  const seen = byName(ownMembers(view?.members ?? [], named));
  const isAlive = ({ name }: { readonly name: string }) => seen.get(name)?.status === "alive";
  // Only members that the others do not see have to be asked themselves.
  const lost = firstView ? agents.filter((agent) => !isAlive(agent)) : [];
  const unanswered = firstView ? [] : agents.map(({ name }) => name);
  const keys = new Map<string, readonly string[] | undefined>();
  const views = view ? [view] : [];
  await mapParallel(lost, maxConcurrentRequests, async (agent) => {
    const agentView = await readAgentView(agent, timeout).catch(() => undefined);
    keys.set(agent.name, agentView?.keys);
    if (agentView) views.push(agentView);
  });
  for (const { name } of agents.filter(isAlive)) keys.set(name, view!.keys);
  // If all agents use another key, it is one cluster whose key has to rotate. If some agents are cut off, those
  // with another key can never rejoin.
  const leader = isShared ? leadingView(views, named) : undefined;
  const isWhole = lost.length === 0 && (!isShared || leader !== undefined || view === undefined);
  const common = isWhole ? undefined : (leader?.keys ?? commonKeys(files, [...keys.values()]));
  const addDrift = (name: string, drift: Edit) =>
    drifted.set(name, [...(drifted.get(name) ?? []), drift]);
  for (const [name, agentKeys] of keys) {
    if (agentKeys === undefined) addDrift(name, agentDrift.silent);
    else if (leader ? !canTalk(agentKeys, leader.keys) : !hasAnyOf(agentKeys.slice(0, 1), common))
      addDrift(name, agentDrift.otherKey);
  }
  // All advertised members have the same address.
  for (const name of isShared ? [] : containersWithExtraAgent(members ?? [], agents))
    addDrift(name, agentDrift.extraAgent);
  return {
    inventory,
    drifted,
    members,
    ...(unanswered.length > 0 && { unanswered }),
    ...(isShared && { others: otherMembers(view?.members ?? [], named) }),
    keys: view?.keys ?? [],
    files,
    filesOn,
    host: await observeHost(
      host,
      common ?? view?.keys,
      isAlive(host) || unanswered.length > 0 ? undefined : timeout,
      written?.hasEarlierImage ? undefined : written?.hostProcess,
    ),
  };
}

/**
 * The files in the configuration volume. Each Docker engine has its own copy; a damaged copy is returned in preference.
 * A view lacks the editions of the handlers.
 */
async function filesOf(
  containers: readonly FoundContainer[],
  view: AgentView | undefined,
  written: DeclaredState | undefined,
): Promise<Pick<ObservedCluster, "files" | "filesOn">> {
  // Only agents mount that volume. One that is stopped can still be read.
  const byEngine = Map.groupBy(agentsAmong(containers), ({ engine }) => engine.name);
  const reads = [...byEngine].map(async ([filesOn, engineContainers]) => {
    const files =
      view !== undefined && view.engine.name === filesOn && !hasEditions(view.files)
        ? view.files
        : await firstResponse(engineContainers, ({ id, engine }) => readConfigVolume(engine, id));
    return files === undefined ? [] : [{ files, filesOn }];
  });
  const copies = (await Promise.all(reads)).flat();
  const drifted = copies.find(({ files }) => written && driftedFiles(written, files).length > 0);
  const unsealed = copies.find(({ files }) => sealedGeneration(files) === undefined);
  return drifted ?? unsealed ?? copies[0] ?? {};
}

/**
 * Queries only a few containers. Unresponsive agents are queried again later if the cluster does not see them alive.
 */
function firstResponse<T>(
  containers: readonly FoundContainer[],
  query: (container: FoundContainer) => Promise<T>,
): Promise<T | undefined> {
  return firstAnswer(containers.slice(0, maxAgentsQueried), query).catch(() => undefined);
}

/** The view of any agent, and how many milliseconds the other agents get to answer. */
async function readFirstView(agents: readonly FoundContainer[]) {
  const read = async (agent: FoundContainer, timeout: number) => {
    const start = Date.now();
    const view = await readAgentView(agent, timeout);
    const scaled = Math.max(patienceFactor * (Date.now() - start), answerTimeout);
    return { view, timeout: Math.min(scaled, overloadedTimeout) };
  };
  const readSlowly = (agent: FoundContainer) => read(agent, overloadedTimeout);
  return (
    (await firstResponse(agents, (agent) => read(agent, answerTimeout))) ??
    (await Promise.any(agents.slice(0, maxConcurrentRequests).map(readSlowly)).catch(() => ({
      view: undefined,
      timeout: answerTimeout,
    })))
  );
}

function readViewQuickly(agent: FoundContainer): Promise<AgentView> {
  return readAgentView(agent, answerTimeout);
}

/** The members as an agent sees them. A second agent confirms whether members that appear failed have in fact left. */
async function confirmedMembers(
  { name, members }: AgentView,
  agents: readonly FoundContainer[],
  named: readonly NamedAgent[],
): Promise<readonly Member[]> {
  const unexpected = findUnexpectedMembers(ownMembers(members, named), agents);
  if (!unexpected.some(({ status }) => status === "failed")) return members;
  const others = agents.filter((agent) => agent.name !== name);
  const secondView = await firstResponse(others, readViewQuickly);
  return withLeavesSeenBy(members, secondView?.members ?? []);
}

/** The containers in which another agent runs besides the container's own, found by their addresses. */
function containersWithExtraAgent(
  members: readonly Member[],
  agents: readonly FoundContainer[],
): string[] {
  const alive = members.filter(({ status }) => status === "alive");
  const foreign = findUnexpectedMembers(alive, agents);
  const own = alive.filter((member) => !foreign.includes(member));
  const isShared = (member: Member) => foreign.some(({ address }) => address === member.address);
  return own.filter(isShared).map(({ name }) => name);
}

/** The keys of a cluster that has split: those in the written keyring if it is intact, else the most common one. */
function commonKeys(
  files: ObservedCluster["files"],
  found: readonly (readonly string[] | undefined)[],
): readonly string[] {
  if (files !== undefined && sealedGeneration(files) !== undefined) {
    return parseKeyring(files.get(basename(keyringPath)));
  }
  const inUse = found.flatMap((keys) => keys?.[0] ?? []);
  const groups = [...Map.groupBy(inUse, (key) => key).values()];
  const [mostCommon = []] = groups.sort((a, b) => b.length - a.length);
  return mostCommon.slice(0, 1);
}

/** @param common default: any key is accepted. Both lists are empty without encryption. */
function hasAnyOf(keys: readonly string[], common: readonly string[] | undefined): boolean {
  if (common === undefined) return true;
  return common.length === 0 ? keys.length === 0 : keys.some((key) => common.includes(key));
}

/**
 * @param timeout milliseconds until it must answer; undefined if it is not asked.
 * @param input that of its command in the state, which does not record a run that was killed.
 */
async function observeHost(
  view: HostView,
  common: readonly string[] | undefined,
  timeout: number | undefined,
  input: HostAgentInput | undefined,
): Promise<ObservedCluster["host"]> {
  const { name, dir } = view;
  const agent = readRunningAgent(dir);
  if (agent === undefined) return undefined;
  const keys = parseKeyring(await readFile(agentFiles(dir).keyring, "utf8").catch(() => undefined));
  const drift: Edit[] = [];
  if (runsInAnotherFolder(dir)) drift.push(agentDrift.otherFolder);
  else if (!hasAnyOf(keys, common)) drift.push(agentDrift.otherKey);
  else if (input?.generation === agent.generation && !runsAsDeclared(dir, input))
    drift.push(agentDrift.otherSettings);
  else if (timeout !== undefined) {
    await membersSeenBy(view, timeout).catch(() => drift.push(agentDrift.silent));
  }
  return { name, generation: agent.generation, drift };
}
