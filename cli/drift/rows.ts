/** The rows of `npm run drift`: compares a stack's state with what is found. */
import { basename } from "node:path";
import { type GroupConfig, keyringPath, tokenPath } from "../../lib/serf/config.ts";
import { keyringFile, sealedGeneration } from "../../lib/serf/keyring.ts";
import { jobRole, roleLabel } from "../../lib/naming/labels.ts";
import { driftedFiles, type ObservedCluster } from "../../lib/cluster/observe/observedCluster.ts";
import { compareMembers, findUnexpectedMembers } from "../../lib/cluster/membership/compare.ts";
import { peerName, type PeerStatus } from "../../lib/cluster/membership/peers.ts";
import type { DeclaredState } from "../../lib/cluster/state/declared.ts";
import type { TemplateProblem } from "../../lib/cluster/templates/report.ts";
import type { KeyList } from "../../lib/serf/messages.ts";
import { type MemberDifference, membersByReason } from "../../lib/cluster/observe/differences.ts";
import { runningAgentContainers } from "../../lib/docker/found.ts";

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
export const configurationRow = rowOf("configuration");
export const stateRow = rowOf("state");
export const engineRow = rowOf("engine");
export const membershipRow = rowOf("membership");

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
    const storage = declared.storages.get(snapshot.filesOn) ?? declared.storage!;
    add(`file ${file} in ${storage.volumes.config}`, "as written", "changed");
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
