/** Looks at a cluster, wherever its members run: the other commands need not know where that is. */
import { recordedApps } from "../../../lib/apps/recorded.ts";
import { hostView, type View, viewThrough } from "../../../lib/cluster/membership/views.ts";
import {
  describeObjects,
  mountedBy,
  readObjects,
  selectObjects,
  statesWith,
  withoutVolumes,
} from "../../../lib/cluster/observe/leftovers.ts";
import { observeCluster } from "../../../lib/cluster/observe/observe.ts";
import { readLastUp } from "../../../lib/cluster/state/lastUp.ts";
import { readRecordedState } from "../../../lib/cluster/state/recorded.ts";
import { observeSwarm, type SwarmFormationInput } from "../../../lib/cluster/swarm/convergence.ts";
import type { DeclaredService } from "../../../lib/cluster/swarm/members.ts";
import { isEngineHere } from "../../../lib/docker/engineInfo.ts";
import { agentsThatRun, type FoundContainer } from "../../../lib/docker/found.ts";
import { listContainers, readInventories } from "../../../lib/docker/inventory.ts";
import { UserError } from "../../../lib/host/errors.ts";
import {
  groupLabel,
  jobRole,
  type Labelled,
  labelsOf,
  roleLabel,
  stateLabel,
} from "../../../lib/naming/labels.ts";
import { namesOf } from "../../../lib/naming/names.ts";
import type { ExpectedMember, Member } from "../../../lib/serf/members.ts";
import { balancerGroup } from "../../../lib/settings/apps/groups.ts";
import { throughAgent } from "../agents.ts";
import { currentProject, keptVolumes, ownerOf, type Stack } from "../stack/state.ts";
import { type DriftRow, engineRows, keyRows, membershipRows, stateRow, swarmRows } from "./rows.ts";

/** What was found of a cluster. */
export interface DriftObservation {
  /** As the last `up` declared them. */
  readonly expected: readonly ExpectedMember[];
  /** As the first agent that answers sees them; undefined if none does. */
  readonly members: readonly Member[] | undefined;
  /** Of services the tasks that should run, whichever node they are on. */
  readonly containers: readonly FoundContainer[];
  /** The agents that can be asked. */
  readonly views: readonly View[];
  /** The balancers that can be asked. */
  readonly balancers: readonly FoundContainer[];
  /** What differs from what the last `up` declared. */
  readonly faults: readonly DriftRow[];
}

/** Whether an `up` has completed. */
export function isComplete({ resources }: Stack): boolean {
  return (
    readRecordedState(resources).formation !== undefined ||
    readLastUp(resources).expected !== undefined
  );
}

/** @param asksForKeys whether the gossip keys of members in containers are compared as well. */
export async function inspectForDrift(
  place: Stack,
  asksForKeys = false,
): Promise<DriftObservation> {
  const { stack, settings, resources } = place;
  const { formation, resources: decoded } = readRecordedState(resources);
  const { appServices } = recordedApps(decoded);
  if (formation !== undefined) return await lookAtServices(formation, appServices);
  const lastUp = readLastUp(resources);
  const host = hostView(namesOf(currentProject(), stack), lastUp.host?.rpcPort ?? 0);
  const inventory = await readInventories(settings.engines, ownerOf(place));
  const snapshot = await observeCluster(inventory, {
    host,
    expectedFor: ({ name }) => lastUp.agents.get(name),
    guests: lastUp.guests,
  });
  const { containers } = inventory;
  const { members } = snapshot;
  const keys = asksForKeys && members ? await keysOf(stack, members.length) : undefined;
  return {
    expected: lastUp.expected ?? [],
    members,
    containers,
    views: [...agentsThatRun(containers).map(viewThrough), ...(snapshot.host ? [host] : [])],
    balancers: agentsThatRun(containers).filter(
      ({ labels }) => labels[groupLabel] === balancerGroup,
    ),
    faults: [
      ...engineRows(lastUp, snapshot, await isEngineHere()),
      ...membershipRows(lastUp, snapshot),
      ...(asksForKeys ? keyRows(lastUp, snapshot, keys) : []),
    ],
  };
}

async function lookAtServices(
  declared: SwarmFormationInput,
  apps: readonly DeclaredService[],
): Promise<DriftObservation> {
  const situation = await observeSwarm(declared);
  const { expected, swarm, views, error } = situation;
  const ofBalancer = { ...declared.labels, [groupLabel]: balancerGroup };
  return {
    expected,
    members: views.find(({ error }) => error === undefined)?.members,
    containers: swarm.tasks.filter(({ isWanted }) => isWanted),
    views: views.map(({ view }) => view),
    // Those on other nodes cannot be reached from here.
    balancers: agentsThatRun(error === undefined ? await listContainers(ofBalancer) : []),
    faults: swarmRows(situation, apps),
  };
}

/** How often the members are asked for their keys: Serf sometimes loses an answer when the host is busy. */
const keyAttempts = 3;

/** Undefined when no agent returns the keys: that is a difference, not an error. */
async function keysOf(stack: string, members: number) {
  return await throughAgent(stack, async ({ rpc }) => {
    for (let asked = 1; ; asked++) {
      const keys = await rpc.listKeys(members);
      if (asked === keyAttempts || keys.answered >= keys.members) return keys;
    }
  }).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    return undefined;
  });
}

/**
 * What the engines have of the stack, but its state has not; if that was lost, everything.
 *
 * @returns a row for each thing; the other states that have made some of it; and the volumes with data that has outlived its app
 *   or the stack, which differ from nothing.
 */
export async function unrecorded(place: Stack) {
  const { labels: own, recorded } = ownerOf(place);
  const isLost = !readRecordedState(place.resources).hasResources;
  const labels = isLost ? labelsOf(currentProject(), place.stack) : own;
  const things = await readObjects(labels, place.settings.engines);
  // A job's last run may be that of an earlier release.
  const isFormer = ({ labels }: Labelled) => !isLost && labels[roleLabel] === jobRole;
  const unknown = selectObjects(things, (found) => !recorded.has(found.id) && !isFormer(found));
  const isKept = keptVolumes(place);
  const inUse = mountedBy(things.containers);
  const left = withoutVolumes(unknown, isKept);
  // The state records an image by its name as well.
  const lines = describeObjects(isLost ? left : { ...left, images: [] });
  return {
    rows: lines.map((what) => stateRow(what, "not in the state", "present")),
    others: isLost ? statesWith(left).filter(({ identity }) => identity !== own[stateLabel]) : [],
    kept: unknown.volumes.filter(({ name }) => isKept(name) && !inUse.has(name)),
  };
}
