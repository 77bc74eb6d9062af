/** Reads a cluster's status once, for every output format of `npm run status`. */
import type { BalancedServer } from "../../lib/apps/balancer/control.ts";
import { findUnretired } from "../../lib/apps/compose/containers.ts";
import { sharedHost } from "../../lib/apps/plan/services.ts";
import { describeOwner } from "../../lib/cluster/observe/leftovers.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { destroyCommand, ownCommand, upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { formatTable } from "../../lib/output/table.ts";
import {
  groupLabel,
  isAgentRole,
  portProxyRole,
  roleLabel,
  schedulerRole,
} from "../../lib/naming/labels.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import {
  readBalancers,
  restartedInstances,
  staleKeyNote,
  unboundContainers,
  unhealthyInstances,
  unreadyWorkloads,
  uncheckable,
} from "../drift/health.ts";
import { type DriftObservation, unrecorded } from "../drift/inspect.ts";
import type { RateMeter } from "../drift/rates.ts";
import { type DeployedTopology, topologyOf } from "../drift/topology.ts";
import { stackContainers } from "../stack/clusters.ts";
import { notUpError } from "../stack/refusals.ts";
import type { Stack } from "../stack/state.ts";
import { groupsOf } from "./groups.ts";
import { jobsOf } from "./jobs.ts";
import { membersOf } from "./members.ts";
import { measureReachability } from "./reachability.ts";
import type { Status } from "./types.ts";
import { runningPayloads } from "./payloads.ts";

/**
 * @param countsOthers whether failed members of other stacks make this one unhealthy.
 * @param meter of a command that reads the status repeatedly.
 * @throws UserError if no `up` has completed.
 */
export async function readStatus(
  target: Stack,
  countsOthers = false,
  meter?: RateMeter,
): Promise<Status> {
  const { stack, stateError } = target;
  if (stateError !== undefined) throw new UserError(stateError);
  const topology = topologyOf(target);
  if (topology.isComplete) {
    const status = await statusOf(await topology.inspect(), topology, meter);
    const volumes = await topology.listVolumes();
    const unretired = await findUnretired(target.engines, target.settings.importedFrom);
    const failed = status.otherMembers?.filter((member) => member.status === "failed") ?? [];
    return {
      ...status,
      ...(countsOthers && { failedOtherMembers: failed }),
      ...(volumes && { volumes }),
      ...(unretired.length > 0 && { unretired }),
    };
  }
  const {
    rows,
    others: [otherState],
  } = await unrecorded(target);
  if (otherState === undefined) {
    // A killed `up` may have created more than it has recorded.
    const hasBegun = readRecordedState(target.resources).hasResources || rows.length > 0;
    throw hasBegun ? await incompleteError(target) : notUpError(stack);
  }
  throw new UserError(
    `The engine has ${describeOwner(stack, otherState)}, which is not the current state. ${ownCommand("drift")} lists what it has.`,
  );
}

/** The state does not yet say which members to expect, so this lists what the Docker engine has. */
async function incompleteError(target: Stack): Promise<UserError> {
  const { stack } = target;
  const rows = (await stackContainers(target)).map(({ title, state = "" }) => [title, state]);
  return new UserError(
    [
      `The first \`up\` of stack ${stack} has not completed.`,
      rows.length > 0 ? formatTable([["CONTAINER", "STATE"], ...rows]) : "It has no members yet.",
      `Fix the error that it reported, and run ${upCommand(stack)} again; ${destroyCommand(stack)} removes the stack.`,
    ].join("\n\n"),
  );
}

async function statusOf(
  observed: DriftObservation,
  topology: DeployedTopology,
  meter?: RateMeter,
): Promise<Status> {
  const { members = [], others, peers = [], containers, views, balancers, faults } = observed;
  const { unanswered, pausedByBackup = [] } = observed;
  if (unanswered) {
    const unready = unanswered.map((member) => ({ member, failure: uncheckable }));
    const unasked = { ...observed, servers: undefined, unready };
    return {
      groups: groupsOf(unasked),
      members: membersOf(unasked, new Map()),
      unanswered,
      waiting: [],
      faults,
    };
  }
  const schedulers = containers.filter(
    ({ labels, isRunning }) => labels[roleLabel] === schedulerRole && isRunning,
  );
  const [
    { servers, backends, connections, certificates, silent, unconfigured },
    reachability,
    jobs,
    restarted,
    unhealthy,
    unready,
    unbound,
    releases,
    staleKey,
  ] = await Promise.all([
    readBalancers(balancers, meter),
    measureReachability(members, views),
    jobsOf(schedulers),
    restartedInstances(containers),
    unhealthyInstances(containers),
    unreadyWorkloads(containers, observed.failedStarts),
    unboundContainers(containers),
    topology.readReleases(containers),
    staleKeyNote(observed),
  ]);
  const payloads = runningPayloads(observed.reports ?? []);
  const withServers = { ...observed, servers, backends, unready, unhealthy };
  return {
    groups: groupsOf(withServers),
    members: membersOf(withServers, reachability),
    otherMembers: others,
    ...(pausedByBackup.length > 0 && { pausedByBackup }),
    ...(peers.length > 0 && { peers }),
    ...(staleKey !== undefined && { staleKey }),
    templateProblems: observed.templateProblems ?? [],
    ...(observed.eventProblems?.length && { eventProblems: observed.eventProblems }),
    ...(payloads.length > 0 && { payloads }),
    ...jobs,
    restarted,
    unhealthy,
    unready,
    ...(unbound.length > 0 && { unbound }),
    ...releases,
    ...(isSiteDown(observed) && { isSiteDown: true }),
    silent,
    unconfigured,
    faults,
    waiting: (servers ?? []).filter(
      (server) => server.status !== "up" && !isOfRemovedService(server, observed),
    ),
    connections,
    certificates,
  };
}

/** Scaling does not reconfigure a Swarm's balancers, and they keep the last servers of an app whose `count` has become 0. */
function isOfRemovedService(
  { backend, member }: BalancedServer,
  { expected }: DriftObservation,
): boolean {
  return member === sharedHost(backend) && expected.every(({ tags }) => tags["role"] !== backend);
}

function isSiteDown({ expected, containers }: DriftObservation): boolean {
  // A Swarm that does not answer has no containers, and nothing is known then.
  if (containers.length === 0 || expected.every(({ tags }) => tags["role"] !== balancerGroup))
    return false;
  const own = containers.filter(({ labels }) => labels[groupLabel] === balancerGroup);
  const balancers = own.filter(({ labels }) => isAgentRole(labels[roleLabel]));
  const proxies = own.filter(({ labels }) => labels[roleLabel] === portProxyRole);
  return [balancers, ...(proxies.length > 0 ? [proxies] : [])].some((needed) =>
    needed.every(({ isRunning }) => !isRunning),
  );
}
