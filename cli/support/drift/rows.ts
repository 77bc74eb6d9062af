/** The rows of `npm run drift`: compares a stack's state with what is found, and with its configuration. */
import { basename } from "node:path";
import { configFile, groupConfig, keyringPath, tokenPath } from "../../../lib/serf/config.ts";
import { keyringFile, sealedGeneration } from "../../../lib/serf/keyring.ts";
import { jobRole, roleLabel } from "../../../lib/naming/labels.ts";
import type { SwarmObservation } from "../../../lib/cluster/swarm/convergence.ts";
import type { ObservedCluster } from "../../../lib/cluster/observe/observedCluster.ts";
import { compareMembers, unexpectedAmong } from "../../../lib/cluster/membership/compare.ts";
import type { LastUp } from "../../../lib/cluster/state/lastUp.ts";
import type { KeyList } from "../../../lib/serf/messages.ts";
import { compareSwarm, type SwarmComparison, type DeclaredService } from "../../../lib/cluster/swarm/members.ts";
import { UserError } from "../../../lib/host/errors.ts";
import { isInstalled } from "../../../lib/host/packageFolder.ts";
import { CommandError } from "../../../lib/host/run.ts";
import { offlineVariable } from "../../../lib/cluster/preflight/offline.ts";
import { labelledResources } from "../../../lib/cluster/state/ownResources.ts";
import {
  actionOf,
  changedProperties,
  isResource,
  parsePreview,
  partsOf,
  type Preview,
  type PreviewStep,
  reasonOf,
} from "../../../lib/review/preview.ts";
import { previewJson } from "../preview.ts";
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

/** @param isHere whether the engine's host is this machine. */
export function engineRows(lastUp: LastUp, snapshot: ObservedCluster, isHere = true): DriftRow[] {
  const { inventory, drifted, host: agent, members = [] } = snapshot;
  const rows: DriftRow[] = [];
  const add = (...row: Parameters<typeof engineRow>) => rows.push(engineRow(...row));
  for (const { id, name } of lastUp.containers) {
    const what = `container ${name}`;
    const now = inventory.containers.find((one) => one.name === name);
    // A job waits for its time.
    const runs = now?.isRunning || now?.labels[roleLabel] === jobRole;
    if (now === undefined) add(what, "running", "removed");
    else if (!runs) add(what, "running", now.state ?? "stopped");
    else if (now.id !== id) add(what, "running", "another container with that name");
    else
      for (const one of drifted?.get(name) ?? []) add(`${what}: ${one.what}`, one.made, one.found);
  }
  for (const { id, name, subnets } of lastUp.networks) {
    const now = inventory.networks.find((one) => one.id === id)?.subnets.join();
    // The engine chooses those of a network that only apps have.
    const isSame = now !== undefined && [now, ""].includes(subnets.join());
    if (!isSame) add(`network ${name}`, subnets.join(), now ?? "removed");
  }
  const volumes = [...inventory.volumes.map(({ name }) => name), ...inventory.foreign.volumes];
  for (const name of lastUp.volumes) {
    if (!volumes.includes(name)) add(`volume ${name}`, "present", "removed");
  }
  const images = inventory.images.flatMap(({ names }) => names);
  for (const name of lastUp.images) {
    if (!images.includes(name)) add(`image ${name}`, "present", "removed");
  }
  if (lastUp.host !== undefined) {
    const { name, generation } = lastUp.host;
    const what = `host's agent ${name}`;
    // Of a process on another machine only the other members know.
    const isThere = !isHere && members.some((one) => one.name === name && one.status === "alive");
    if (agent === undefined && !isThere) add(what, "running", "dead");
    else if (agent && agent.generation !== generation) add(what, "running", "another process");
    else for (const one of agent?.faults ?? []) add(`${what}: ${one.what}`, one.made, one.found);
  }
  for (const file of fileErrors(lastUp, snapshot)) {
    add(`file ${file} in ${lastUp.storage!.volumes.config}`, "as written", "changed");
  }
  return rows;
}

/** The agents' files that were changed since they were written. */
function fileErrors({ storage }: LastUp, { files }: ObservedCluster): string[] {
  if (storage === undefined || files === undefined) return [];
  const { generation, fleets, rpcToken, gossipKey } = storage;
  if (sealedGeneration(files) === generation) return [];
  const wanted = fleets.map(({ group, place, ...conduct }) => [
    configFile(group),
    groupConfig(conduct, rpcToken, place),
  ]);
  wanted.push([basename(tokenPath), rpcToken], [basename(keyringPath), keyringFile([gossipKey])]);
  const changed = wanted.flatMap(([name = "", content]) =>
    files.get(name) === content ? [] : [name],
  );
  // With no changed file, the seal is of another generation or covers a file that is not known here.
  return changed.length > 0 ? changed : ["seal"];
}

/** Differences between the members now and those after the last `up`. */
export function membershipRows(lastUp: LastUp, { members, inventory }: ObservedCluster): DriftRow[] {
  const { expected, host } = lastUp;
  if (expected === undefined) return [];
  if (members === undefined) {
    return [membershipRow("the cluster", `${expected.length} members`, "no agent answers")];
  }
  const faults = compareMembers(expected, members).filter(({ fault }) => fault !== "unexpected");
  // An `up` that did not get past the gate has made members that are not expected yet.
  const made = [...lastUp.containers, ...inventory.containers, ...(host ? [host] : [])];
  const own = new Set(made.map(({ name }) => name));
  const others = unexpectedAmong(members, expected).filter(
    ({ name, status }) => !(own.has(name) && status === "alive"),
  );
  return [
    ...faults.map(({ name, address, fault }) =>
      membershipRow(`member ${name}`, `alive at ${address}`, fault),
    ),
    ...others.map(({ name, address, status }) =>
      own.has(name)
        ? membershipRow(`member ${name}`, `alive at ${address}`, status)
        : membershipRow(`member ${name}`, "not of this stack", `${status} at ${address}`),
    ),
  ];
}

/** Differences between the members' gossip keys and the one that the last `up` gave them. */
export function keyRows({ expected, storage }: LastUp, { members }: ObservedCluster, keys?: KeyList) {
  if (expected === undefined || members === undefined) return [];
  const { gossipKey = "" } = storage ?? {};
  const count = keys?.keys.get(gossipKey) ?? 0;
  const alive = members.filter(({ status }) => status === "alive").length;
  const rows = [...(keys?.keys ?? [])]
    .filter(([key]) => key !== gossipKey)
    .map(([, on]) => membershipRow("another gossip key", "on no member", `on ${on} of ${alive}`));
  if (count >= alive) return rows;
  const found = keys ? `on ${count}` : "unknown";
  return [membershipRow("gossip key", `on all ${alive} members`, found), ...rows];
}

/** Differences between a Swarm's services and their tasks, and between the tasks and the members. */
export function swarmRows(situation: SwarmObservation, apps: readonly DeclaredService[]): DriftRow[] {
  const { expected, undeclared, swarm, views, error } = situation;
  if (error !== undefined) return [engineRow("Swarm", "answering", error)];
  const rows = serviceRows(situation);
  const add = (...row: Parameters<typeof membershipRow>) => rows.push(membershipRow(...row));
  for (const { view, error } of views) {
    if (error !== undefined) add(`agent ${view.name}`, "answering", error);
  }
  const seen = views.find(({ error }) => error === undefined);
  if (seen === undefined) add("members", "alive", "not seen");
  for (const { name, fault } of seen?.differences ?? []) {
    if (fault !== "unexpected") add(`member ${name}`, "alive", fault);
  }
  for (const { name, status } of unexpectedAmong(seen?.members ?? [], expected)) {
    // An `up` that did not get past the gate has made services that are not declared yet.
    const isNew = status === "alive" && undeclared.includes(name);
    if (!isNew) add(`member ${name}`, "not expected", status);
  }
  return [...rows, ...serviceRows(compareSwarm(apps, swarm))];
}

function serviceRows({ refused, pending }: SwarmComparison): DriftRow[] {
  return [...refused, ...pending].map(({ service, fault }) =>
    engineRow(`service ${service}`, "as declared", fault),
  );
}

/**
 * @param reading the options with which Pulumi reads each resource from the engine first. None: all in the state counts as
 *   unchanged.
 */
export async function plannedChanges({ stack, env }: Stack, reading: readonly string[]) {
  const isRead = reading.length > 0;
  const variables = isRead ? env : { ...env, [offlineVariable]: "true" };
  const output = await previewJson({ stack, env: variables }, ...reading).catch(
    (error: unknown) => {
      if (!(error instanceof CommandError)) throw error;
      throw new UserError(reasonOf(parsePreview(error.stdout), error.stderr || error.message));
    },
  );
  const { steps = [] } = JSON.parse(output) as Preview;
  return changesIn(
    isInstalled ? ownSteps(steps, stack) : steps,
    isRead ? "different on the engine, or in the state" : "as the last `up` left it",
  );
}

/** What a preview of another program would change of a cluster. */
export function ownSteps(steps: readonly PreviewStep[], cluster: string): PreviewStep[] {
  const all = steps.map((step) => ({
    ...step,
    outputs: (step.newState ?? step.oldState)?.inputs ?? {},
  }));
  return labelledResources(all, cluster);
}

/** The resources that a preview would change. Components are left out: their resources are listed. */
export function changesIn(steps: readonly PreviewStep[], found: string): DriftRow[] {
  return steps.filter(isResource).flatMap((step) => {
    const action = actionOf(step);
    if (action === undefined || action === "same") return [];
    const { type, name } = partsOf(step.urn);
    const isNew = action === "create";
    const properties = isNew ? [] : changedProperties(step);
    const reasons = properties.length === 0 ? "" : `: ${properties.join(", ")}`;
    const what = `${type.replace(/^.*:/, "")} ${name}`;
    return configurationRow(what, `to be ${action}d${reasons}`, isNew ? "missing" : found);
  });
}
