/** The rows of `npm run drift`: compares a stack's state with what is found, and with its configuration. */
import { basename } from "node:path";
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { type GroupConfig, keyringPath, tokenPath } from "../../lib/serf/config.ts";
import { keyringFile, sealedGeneration } from "../../lib/serf/keyring.ts";
import { jobRole, roleLabel, specLabel } from "../../lib/naming/labels.ts";
import type { SwarmObservation } from "../../lib/cluster/swarm/convergence.ts";
import { driftedFiles, type ObservedCluster } from "../../lib/cluster/observe/observedCluster.ts";
import { compareMembers, findUnexpectedMembers } from "../../lib/cluster/membership/compare.ts";
import { peerName, type PeerStatus } from "../../lib/cluster/membership/peers.ts";
import type { DeclaredState } from "../../lib/cluster/state/declared.ts";
import type { TemplateProblem } from "../../lib/cluster/templates/report.ts";
import type { KeyList } from "../../lib/serf/messages.ts";
import {
  compareSwarm,
  type SwarmComparison,
  type DeclaredService,
} from "../../lib/cluster/swarm/members.ts";
import { type MemberDifference, membersByReason } from "../../lib/cluster/observe/differences.ts";
import { runningAgentContainers } from "../../lib/docker/found.ts";
import { UserError } from "../../lib/system/errors.ts";
import { offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import {
  changedProperties,
  changesResource,
  nameOf,
  type PreviewStep,
  typeOf,
} from "../../lib/review/preview.ts";
import { runPreview } from "../preview/preview.ts";
import type { Stack } from "../stack/state.ts";

export interface DriftRow {
  readonly what: string;
  /** What the configuration or the state says. */
  readonly declared: string;
  readonly found: string;
  /** Where the difference was found. */
  readonly side: "configuration" | "state" | "engine" | "membership";
}

const rowOf =
  (side: DriftRow["side"]) =>
  (what: string, declared: string, found: string): DriftRow => ({ what, declared, found, side });
const configurationRow = rowOf("configuration");
export const stateRow = rowOf("state");
export const engineRow = rowOf("engine");
const membershipRow = rowOf("membership");

/** What is declared of a volume that a group uses. No `up` repairs its loss by itself. */
export const withData = "present, with data";

/**
 * @param isHere whether the engine's host is this machine.
 * @param deleted the names of the data volumes that were in use, and are gone. Default: none.
 */
export function engineRows(
  declared: DeclaredState,
  snapshot: ObservedCluster,
  isHere = true,
  deleted: readonly string[] = [],
): DriftRow[] {
  const { inventory, drifted, host: agent, members = [] } = snapshot;
  const rows: DriftRow[] = [];
  const add = (...row: Parameters<typeof engineRow>) => rows.push(engineRow(...row));
  for (const { id, name } of declared.containers) {
    const what = `container ${name}`;
    const actual = inventory.containers.find((item) => item.name === name);
    // A job's container is stopped between scheduled runs.
    const isRunningOrJob = actual?.isRunning || actual?.labels[roleLabel] === jobRole;
    // An `up` that fails while members leave has not yet dropped those from the state that are gone.
    const isLeaving =
      declared.agents.has(name) && declared.expected?.every((member) => member.name !== name);
    if (actual === undefined && isLeaving) continue;
    if (actual === undefined) add(what, "running", "removed");
    else if (!isRunningOrJob) add(what, "running", actual.state ?? "stopped");
    else if (actual.id !== id) add(what, "running", "another container with that name");
    else
      for (const item of drifted?.get(name) ?? [])
        add(`${what}: ${item.what}`, item.expected, item.found);
  }
  for (const { id, name, subnets } of declared.networks) {
    const actual = inventory.networks.find((item) => item.id === id)?.subnets.join();
    // Docker chooses the subnets of a network that only apps use.
    const isSame = actual !== undefined && [actual, ""].includes(subnets.join());
    if (!isSame) add(`network ${name}`, subnets.join(), actual ?? "removed");
  }
  const volumes = [...inventory.volumes.map(({ name }) => name), ...inventory.foreign.volumes];
  for (const name of new Set([...declared.volumes, ...deleted])) {
    if (deleted.includes(name)) add(`volume ${name}`, withData, "removed");
    else if (!volumes.includes(name)) add(`volume ${name}`, "present", "removed");
  }
  const images = inventory.images.flatMap(({ names }) => names);
  for (const name of declared.images) {
    if (!images.includes(name)) add(`image ${name}`, "present", "removed");
  }
  if (declared.host !== undefined) {
    const { name, generation } = declared.host;
    const what = `host's agent ${name}`;
    // Only the other members can tell whether a process on another machine is alive.
    const isAliveRemotely =
      !isHere && members.some((item) => item.name === name && item.status === "alive");
    if (agent === undefined && !isAliveRemotely) add(what, "running", "dead");
    else if (agent && agent.generation !== generation) add(what, "running", "another process");
    else
      for (const item of agent?.drift ?? [])
        add(`${what}: ${item.what}`, item.expected, item.found);
  }
  for (const file of changedFiles(declared, snapshot)) {
    add(`file ${file} in ${declared.storage!.volumes.config}`, "as written", "changed");
  }
  return rows;
}

/** The agents' files that were changed since they were written. */
function changedFiles(declared: DeclaredState, { files }: ObservedCluster): string[] {
  const { storage } = declared;
  if (storage === undefined || files === undefined) return [];
  const changed = driftedFiles(declared, files).map((name) =>
    name === "handlerFolder" ? "of handlerFolder" : name,
  );
  if (files.get(basename(tokenPath)) !== storage.rpcToken) changed.push(basename(tokenPath));
  if (files.get(basename(keyringPath)) !== keyringFile([storage.gossipKey]))
    changed.push(basename(keyringPath));
  // With no changed file, the seal is of another generation or covers a file that is not known here.
  return changed.length > 0 || sealedGeneration(files) === storage.generation ? changed : ["seal"];
}

/** Differences between the members now and those after the last `up`. */
export function membershipRows(
  declared: DeclaredState,
  { members, inventory }: ObservedCluster,
): DriftRow[] {
  const { expected, host } = declared;
  if (expected === undefined) return [];
  if (members === undefined) {
    return [membershipRow("the cluster", `${expected.length} members`, "no agent answers")];
  }
  const differences = compareMembers(expected, members).filter(
    ({ problem }) => problem !== "unexpected",
  );
  // An `up` that failed the convergence check has created members that are not expected yet.
  const created = [...declared.containers, ...inventory.containers, ...(host ? [host] : [])];
  const ownNames = new Set(created.map(({ name }) => name));
  const others = findUnexpectedMembers(members, expected).filter(
    ({ name, status }) => !(ownNames.has(name) && status === "alive"),
  );
  const unjoined = runningAgentContainers(inventory.containers).filter(({ name }) =>
    [...expected, ...members].every((member) => member.name !== name),
  );
  return [
    ...differences.map(({ name, address, problem }) =>
      membershipRow(
        `member ${name}`,
        problem === "wrong tags" ? "as declared" : `alive at ${address}`,
        problem,
      ),
    ),
    ...unjoined.map(({ name }) => membershipRow(`member ${name}`, "alive", "missing")),
    ...others.map(({ name, address, status }) =>
      ownNames.has(name)
        ? membershipRow(`member ${name}`, `alive at ${address}`, status)
        : membershipRow(`member ${name}`, "not of this stack", `${status} at ${address}`),
    ),
  ];
}

/** The peers that the seed cannot join. No `up` repairs that. */
export function peerRows(peers: readonly PeerStatus[] = []): DriftRow[] {
  return peers
    .filter(({ status }) => status !== "joined")
    .map((peer) => {
      const { status, reason } = peer;
      const found = reason === undefined ? status : `${status}: ${reason}`;
      return membershipRow(`peer ${peerName(peer)}`, "joined", found);
    });
}

export function templateRows(problems: readonly TemplateProblem[] = []): DriftRow[] {
  return problems
    .filter(({ kind }) => kind !== "overwritten")
    .map(({ member, target, kind, reason }) =>
      kind === "incomplete"
        ? engineRow(`file ${target} in ${member}`, "complete", `leaves out ${reason}`)
        : engineRow(`file ${target} in ${member}`, "up to date", reason),
    );
}

/** A member that has not succeeded on the declared events. */
export type EventProblem = Pick<MemberDifference, "member" | "reason">;

export function differenceRows(differences: readonly MemberDifference[]): DriftRow[] {
  return [...membersByReason(differences)].map(([reason, members]) =>
    engineRow(`configuration of ${members}`, "as declared", reason),
  );
}

export function eventRows(problems: readonly EventProblem[] = []): DriftRow[] {
  return problems.map(({ member, reason }) =>
    engineRow(`events of ${member}`, "succeeded", reason),
  );
}

/** Differences between the members' gossip keys and the one that the last `up` gave them. */
export function keyRows(
  { expected, storage }: DeclaredState,
  { members, others = [] }: ObservedCluster,
  keys?: KeyList,
) {
  if (expected === undefined || members === undefined) return [];
  const { gossipKey = "" } = storage ?? {};
  const count = keys?.keys.get(gossipKey) ?? 0;
  const alive = members.filter(({ status }) => status === "alive").length;
  const all = alive + others.filter(({ status }) => status === "alive").length;
  const rows = [...(keys?.keys ?? [])]
    .filter(([key]) => key !== gossipKey)
    .map(([, memberCount]) =>
      membershipRow("another gossip key", "on no member", `on ${memberCount} of ${all}`),
    );
  if (count >= alive) return rows;
  const found = keys ? `on ${count}` : "unknown";
  return [membershipRow("gossip key", `on all ${alive} members`, found), ...rows];
}

/** The seed's configuration is written before the others, so an `up` may stop with a new payload in only some of them. */
export function unfinishedEventRows(groups: readonly Pick<GroupConfig, "events">[]): DriftRow[] {
  const names = new Set(groups.flatMap(({ events = [] }) => events.map(({ name }) => name)));
  const hasSeveralVersions = (wanted: string) => {
    const payloads = groups
      .map(({ events = [] }) => events.filter(({ name }) => name === wanted))
      .filter((named) => named.length > 0)
      .map((named) => JSON.stringify(named.map(({ payload }) => payload)));
    return new Set(payloads).size > 1;
  };
  return [...names]
    .filter(hasSeveralVersions)
    .map((name) => stateRow(`event ${name}`, "as deployed", "changed by an unfinished `up`"));
}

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

/**
 * @param refreshFlags the options that make Pulumi refresh each resource first. If empty, the state is assumed to be
 * current.
 */
export async function plannedChanges({ stack, env }: Stack, refreshFlags: readonly string[]) {
  const isRefreshed = refreshFlags.length > 0;
  const variables = isRefreshed ? env : { ...env, [offlineVariable]: "true" };
  const { steps = [], error } = await runPreview({ stack, env: variables }, refreshFlags);
  if (error !== undefined) throw new UserError(error);
  return changesIn(
    isInOtherProgram() ? ownSteps(steps, stack) : steps,
    isRefreshed ? "different on the engine, or in the state" : "as the last `up` left it",
  );
}

/** The steps of another program's preview that belong to a cluster. */
export function ownSteps(steps: readonly PreviewStep[], cluster: string): PreviewStep[] {
  const all = steps.map((step) => ({
    ...step,
    outputs: (step.newState ?? step.oldState)?.inputs ?? {},
  }));
  return resourcesOfCluster(all, cluster);
}

/** The resources that a preview would change. Components are left out: their resources are listed. */
export function changesIn(steps: readonly PreviewStep[], found: string): DriftRow[] {
  return steps.filter(changesResource).map((step) => {
    const [type, name] = [typeOf(step), nameOf(step)];
    const isNew = step.op === "create";
    const properties = isNew ? [] : changedProperties(step);
    const reasons = properties.length === 0 ? "" : `: ${properties.join(", ")}`;
    const what = `${type.replace(/^.*:/, "")} ${name}`;
    return configurationRow(what, `to be ${step.op}d${reasons}`, isNew ? "missing" : found);
  });
}
