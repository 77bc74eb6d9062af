/** Inspects a cluster for `status` and `drift`. topology.ts chooses between containers and Swarm services. */
import { findPaused } from "../../lib/cluster/data/backup/pause.ts";
import { deletedVolumes, usedVolumes } from "../../lib/cluster/data/usedVolumes.ts";
import type { OwnMember } from "../../lib/cluster/membership/own.ts";
import type { PeerStatus } from "../../lib/cluster/membership/peers.ts";
import { checkReachability } from "../../lib/cluster/membership/reachability.ts";
import { containerView, hostView, type View } from "../../lib/cluster/membership/views.ts";
import {
  describeObjects,
  mountedVolumeNames,
  readObjects,
  selectObjects,
  statesOfObjects,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import {
  askContainers,
  askTasks,
  differencesIn,
  type MemberReport,
  type MemberDifference,
} from "../../lib/cluster/observe/differences.ts";
import { observeCluster } from "../../lib/cluster/observe/observe.ts";
import type { DeclaredState } from "../../lib/cluster/state/declared.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { stateResources } from "../../lib/cluster/state/resources.ts";
import { observeSwarm, type SwarmFormationInput } from "../../lib/cluster/swarm/convergence.ts";
import type { DeclaredService } from "../../lib/cluster/swarm/members.ts";
import { findTemplateProblems, type TemplateProblem } from "../../lib/cluster/templates/report.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { isEngineOnThisHost } from "../../lib/docker/engineInfo.ts";
import { type FoundContainer, runningAgentContainers } from "../../lib/docker/found.ts";
import { listContainers, readInventories } from "../../lib/docker/inventory.ts";
import { UserError } from "../../lib/system/errors.ts";
import { poll } from "../../lib/system/poll.ts";
import {
  appRole,
  groupLabel,
  jobRole,
  memberLabel,
  type Labelled,
  labelsOf,
  roleLabel,
  stateLabel,
} from "../../lib/naming/labels.ts";
import { isWorkloadAgentVolume, namesOf } from "../../lib/naming/names.ts";
import { noKey } from "../../lib/serf/keyring.ts";
import type { ExpectedMember, Member } from "../../lib/serf/members.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { throughAgent } from "../stack/agents.ts";
import { unlabelledData } from "../stack/data.ts";
import { currentProject, keptVolumes, ownerOf } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";
import { swarmRows } from "./swarmRows.ts";
import {
  differenceRows,
  type DriftRow,
  engineRows,
  type EventProblem,
  keyRows,
  membershipRows,
  stateRow,
  unfinishedEventRows,
} from "./rows.ts";
import { findFailedStarts, unconfirmedStarts } from "../../lib/cluster/data/firstStarts.ts";
import { labelIn } from "../../lib/naming/resourceTypes.ts";

/** The observed state of a cluster. */
export interface DriftObservation {
  /** The members that the last `up` declared. */
  readonly expected: readonly ExpectedMember[];
  /** The stack's members according to the first agent that responds; undefined if none responds. */
  readonly members: readonly OwnMember[] | undefined;
  /** The running members, if none of their agents answers. Nothing else has then been compared. Default: one answers, or none runs. */
  readonly unanswered?: readonly string[];
  /** The names of the containers that a backup is pausing. Default: none. */
  readonly pausedByBackup?: readonly string[];
  /** The members with which the stack shares its cluster. Default: it is not advertised. */
  readonly others?: readonly Member[] | undefined;
  /** Default: the stack has none. */
  readonly peers?: readonly PeerStatus[];
  /** The files of templates that are not up to date, or leave out members. Default: none. */
  readonly templateProblems?: readonly TemplateProblem[];
  /** The members whose workload has exited during its first start, and runs again. Default: none. */
  readonly failedStarts?: readonly string[];
  /** What the members say that they run. Default: they were not asked. */
  readonly reports?: readonly MemberReport[];
  /** The members that have not succeeded on the declared events. Default: none. */
  readonly eventProblems?: readonly EventProblem[];
  /** The containers; for Swarm services, the tasks that should be running on any node. */
  readonly containers: readonly FoundContainer[];
  /** The members beside which the state has an app's instance. Default: that is not known. */
  readonly withApps?: readonly string[];
  /** The reachable agents. */
  readonly views: readonly View[];
  /** The reachable balancers. */
  readonly balancers: readonly FoundContainer[];
  /** The drift from what the last `up` declared. */
  readonly faults: readonly DriftRow[];
}

/** @param comparesKeys whether the members' gossip keys are compared as well. */
export async function inspectContainers(
  target: Stack,
  declared: DeclaredState,
  comparesKeys: boolean,
): Promise<DriftObservation> {
  const { stack, engine, engines } = target;
  const names = namesOf(currentProject(), stack);
  const host = hostView(names, declared.host?.rpcPort ?? 0);
  const [inventory, paused] = await Promise.all([
    readInventories(engines, ownerOf(target)),
    findPaused(engines),
  ]);
  const isPaused = ({ id }: FoundContainer) => paused.includes(id);
  const containers = inventory.containers.map((found) =>
    isPaused(found) ? { ...found, isRunning: false, state: "paused" } : found,
  );
  const snapshot = await observeCluster(
    { ...inventory, containers },
    {
      host,
      expectedFor: ({ name }) => declared.agents.get(name),
      guests: declared.guests,
      declared: declared.expected,
      written: declared,
    },
  );
  const { members, others, unanswered } = snapshot;
  const expected = declared.expected ?? [];
  // Further questions would only time out too.
  if (unanswered)
    return { expected, members, unanswered, containers, views: [], balancers: [], faults: [] };
  const hasKeys = comparesKeys && declared.storage?.gossipKey !== noKey;
  const keys =
    hasKeys && members
      ? await listGossipKeys(engine, stack, members.length + (others?.length ?? 0))
      : undefined;
  const views = [
    ...runningAgentContainers(containers).map(containerView),
    ...(snapshot.host ? [host] : []),
  ];
  const listed = declared.storage?.groupConfigs.flatMap(({ peers = [] }) => peers) ?? [];
  const deleted = deletedVolumes(stateResources(target.resources), inventory).map(
    ({ name }) => name,
  );
  const pausedByBackup = containers.filter(isPaused).map(({ name }) => name);
  const peers = await checkReachability(engine, {
    expected,
    views,
    peers: listed,
    paused: pausedByBackup,
  });
  const unconfirmed = unconfirmedStarts(stateResources(target.resources), expected);
  const failedStarts = (await findFailedStarts(containers, unconfirmed)).map(({ name }) => name);
  const { reports, eventProblems, rows } = await compareReports(containers, declared, members);
  return {
    expected,
    members,
    others,
    peers,
    templateProblems: await findTemplateProblems(containers, declared.storage?.groupConfigs),
    failedStarts,
    reports,
    eventProblems,
    containers,
    withApps: membersWithApps(target),
    pausedByBackup,
    views,
    balancers: runningAgentContainers(containers).filter(
      ({ labels }) => labels[groupLabel] === balancerGroup,
    ),
    faults: [
      ...engineRows(declared, snapshot, await isEngineOnThisHost(engine), deleted),
      ...membershipRows(declared, snapshot),
      ...rows,
      ...(hasKeys ? keyRows(declared, snapshot, keys) : []),
    ],
  };
}

function membersWithApps({ resources }: Stack): string[] {
  return resources.flatMap(({ outputs = {} }) =>
    labelIn(outputs, roleLabel) === appRole ? (labelIn(outputs, memberLabel) ?? []) : [],
  );
}

/** What the members report in place of what the last `up` has declared. */
async function compareReports(
  containers: readonly FoundContainer[],
  { storage, hasEarlierImage }: DeclaredState,
  members: readonly Member[] = [],
) {
  const groups = storage?.groupConfigs ?? [];
  const hasEvents = (name: string) => groups.some(({ group, events }) => events && group === name);
  // Only those members of an earlier version are known to answer.
  const asked = groups.filter(({ group }) => !hasEarlierImage || hasEvents(group));
  const reports = await askContainers(containers, asked);
  const found = differencesIn(reports);
  const events = found.filter(({ key, group }) => key === "events" || (!key && hasEvents(group)));
  // Other rows say why a member that is not alive does not answer.
  const isAlive = ({ member }: MemberDifference) =>
    members.some(({ name, status }) => name === member && status === "alive");
  const others = found.filter((difference) => !events.includes(difference) && isAlive(difference));
  const rows = [...differenceRows(others), ...unfinishedEventRows(groups)];
  return { reports, eventProblems: asEventProblems(events), rows };
}

function asEventProblems(differences: readonly MemberDifference[]): EventProblem[] {
  return differences.map(({ member, reason }) => ({ member, reason }));
}

export async function inspectServices(
  engine: Engine,
  declared: SwarmFormationInput,
  apps: readonly DeclaredService[],
): Promise<DriftObservation> {
  const observation = await observeSwarm(engine, declared);
  const { expected, swarm, views, error } = observation;
  const balancerLabels = { ...declared.labels, [groupLabel]: balancerGroup };
  const { view, members } = views.find(({ error }) => error === undefined) ?? {};
  const reports = await askTasks(view, members ?? [], declared.services);
  return {
    expected,
    members,
    reports,
    eventProblems: asEventProblems(differencesIn(reports)),
    containers: swarm.tasks.filter(({ isWanted }) => isWanted),
    views: views.map(({ view }) => view),
    // Balancers on other nodes are not reachable from here.
    balancers: runningAgentContainers(
      error === undefined ? await listContainers(engine, balancerLabels) : [],
    ),
    faults: swarmRows(observation, declared.services, apps),
  };
}

/** How often the members are asked for their keys: Serf sometimes loses an answer when the host is busy. */
const keyAttempts = 3;

/** Undefined when no agent returns the keys: that is a difference, not an error. */
async function listGossipKeys(engine: Engine, stack: string, members: number) {
  return await throughAgent(engine, stack, ({ rpc }) =>
    poll(() => rpc.listKeys(members), {
      until: (keys) => keys.answered >= keys.members,
      attempts: keyAttempts,
      interval: 0,
    }),
  ).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    return undefined;
  });
}

/**
 * Finds the stack's Docker objects that are missing from its state; all of them if the state was lost.
 *
 * @returns a row for each object; the other states that created some of the objects; and the data volumes that outlived
 * their app or the stack, which are not drift.
 */
export async function unrecorded(target: Stack) {
  const { labels: ownerLabels, recorded } = ownerOf(target);
  const isLost = !readRecordedState(target.resources).hasResources;
  const labels = isLost ? labelsOf(currentProject(), target.stack) : ownerLabels;
  const objects = await readObjects(labels, target.engines);
  // A job's last run may be that of an earlier release.
  const isJobRun = ({ labels }: Labelled) => !isLost && labels[roleLabel] === jobRole;
  const isOfAgent = ({ id }: Labelled) =>
    !isLost && target.engines.some(({ name }) => isWorkloadAgentVolume(labels, id, name));
  const unknown = selectObjects(
    objects,
    (found) => !recorded.has(found.id) && !isJobRun(found) && !isOfAgent(found),
  );
  const isKept = keptVolumes(target);
  const inUse = mountedVolumeNames(objects.containers).union(
    new Set(usedVolumes(stateResources(target.resources)).map(({ name }) => name)),
  );
  const leftovers = withoutVolumes(unknown, isKept);
  // The state records an image by its name as well.
  const lines = describeObjects(isLost ? leftovers : { ...leftovers, images: [] });
  return {
    rows: lines.map((what) => stateRow(what, "not in the state", "present")),
    others: isLost
      ? statesOfObjects(leftovers).filter(({ identity }) => identity !== ownerLabels[stateLabel])
      : [],
    kept: [
      ...unknown.volumes.filter(({ name }) => isKept(name)),
      ...(await unlabelledData(target)),
    ].filter(({ name }) => !inUse.has(name)),
  };
}
