/** The status of each member and group, with their apps. */
import type { BalancedServer, Traffic } from "../../lib/apps/balancer/control.ts";
import { hasWorkload } from "../../lib/cluster/containers/readiness.ts";
import { memberNameOf, type OwnMember, ownMembers } from "../../lib/cluster/membership/own.ts";
import { withAgent, membersSeenBy, type View } from "../../lib/cluster/membership/views.ts";
import {
  appLabel,
  appRole,
  engineLabel,
  groupLabel,
  memberLabel,
  roleLabel,
} from "../../lib/naming/labels.ts";
import { gossipPort } from "../../lib/serf/config.ts";
import { type Member, summarizeNames } from "../../lib/serf/members.ts";
import { roundTrip } from "../../lib/serf/messages.ts";
import { appTag } from "../../lib/settings/apps/groups.ts";
import type { UnhealthyInstance } from "../drift/health.ts";
import type { DriftObservation } from "../drift/inspect.ts";

export interface MemberStatus {
  readonly name: string;
  /** Its name in Serf and its port at `address`, if it is advertised. */
  readonly memberName?: string;
  readonly port?: number;
  readonly group: string;
  /** The Docker engine or Swarm node that runs the member; undefined for a single-host stack. */
  readonly host: string | undefined;
  readonly address: string;
  /** Serf's status, or Docker's state if the member's container is not running; `unknown` if no agent answers. */
  readonly status: string;
  readonly tags: Member["tags"];
  /** Undefined if the member has no app. */
  readonly app: MemberApp | undefined;
  /** Default: the member has no workload. */
  readonly workload?: MemberWorkload | undefined;
  readonly seenBy: Readonly<Record<string, number | string>>;
}

interface MemberWorkload {
  readonly isReady: boolean;
  /** Why it is not ready, as the rest of a sentence that begins with the workload. */
  readonly failure?: string;
}

interface MemberApp {
  /** Undefined if the user manages the container. */
  readonly image: string | undefined;
  /** Docker's state if the container is stopped, `down` if it fails its health command, or else the balancer's status. */
  readonly status: string;
  /** Requests a second; undefined if the app is not behind a balancer. */
  readonly rate: number | undefined;
  /** Failed requests since the balancer started counting. */
  readonly failed: number | undefined;
}

/** The expected members in order, followed by the unexpected members. */
export function membersOf(observed: ObservedMembers, reachability: Reachability): MemberStatus[] {
  const { expected, members = [], containers, servers = [], unhealthy = [] } = observed;
  const seen = new Map(members.map((member) => [member.name, member]));
  const names = new Set(expected.map(({ name }) => name));
  const others = members.filter(({ name, status }) => !names.has(name) && status !== "left");
  const unseen = observed.members === undefined ? "unknown" : "missing";
  return [...expected, ...others].map(({ name, memberName, address, port, tags }) => {
    const group = tags["role"] ?? "";
    const agentContainer = containers.find((container) => container.name === name);
    const instance = containers
      .filter(({ labels }) => labels[roleLabel] === appRole && labels[memberLabel] === name)
      .toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning))[0];
    // The server of an earlier release comes first, and stays until its last connection has ended.
    const server =
      appTag in tags
        ? servers.findLast(
            (candidate) => candidate.backend === group && isServerOf(candidate, name),
          )
        : undefined;
    const isUnhealthy = unhealthy.some(({ member }) => member === name);
    const app = {
      image: instance?.labels[appLabel],
      status: stoppedState(instance) ?? (isUnhealthy ? "down" : (server?.status ?? "running")),
      rate: server?.rate,
      failed: server?.failed,
    };
    return {
      name,
      ...(memberName !== undefined && { memberName, port: port ?? gossipPort }),
      group,
      host: tags["host"] ?? agentContainer?.labels[engineLabel],
      address,
      status: stoppedState(agentContainer) ?? seen.get(name)?.status ?? unseen,
      tags: seen.get(name)?.tags ?? tags,
      app: instance || server ? app : undefined,
      workload: workloadOf(observed, name),
      seenBy: reachability.get(name) ?? {},
    };
  });
}

function workloadOf(
  { containers, unready = [] }: ObservedMembers,
  name: string,
): MemberWorkload | undefined {
  const container = containers.find((found) => found.name === name);
  if (container === undefined || !hasWorkload(container)) return undefined;
  const failure =
    unready.find(({ member }) => member === name)?.failure ??
    (container.isRunning
      ? undefined
      : `is ${container.state === "paused" ? "paused" : "not running"}`);
  return failure === undefined ? { isReady: true } : { isReady: false, failure };
}

/** Docker's state of a container that is not running; undefined if the container is running or missing. */
function stoppedState(
  container: ObservedMembers["containers"][number] | undefined,
): string | undefined {
  return container?.isRunning === false ? (container.state ?? "stopped") : undefined;
}

/** The balancer omits the prefix that all member names share. */
export function isServerOf({ member }: BalancedServer, name: string): boolean {
  return member === name || name.endsWith(`-${member}`);
}

// The health of a cluster and its apps, one row per group.

export interface GroupStatus {
  readonly group: string;
  readonly expected: number;
  readonly alive: number;
  /** How many of its workloads are ready. Default: it has none. */
  readonly ready?: number;
  /** Its members with a workload that are not expected, as those that a failed `up` has added. Default: none. */
  readonly unexpected?: number;
  readonly app: GroupApp | undefined;
}

interface GroupApp {
  /** The image names: several during a rollout, none if the user manages the containers. */
  readonly images: readonly string[];
  /** Undefined if the user manages the containers. */
  readonly running: number | undefined;
  /** How many healthy instances receive requests; undefined if the app is not behind a balancer. */
  readonly up: number | undefined;
  /** Requests a second; undefined if the app is not behind a balancer. */
  readonly rate: number | undefined;
  /** Failed requests since the balancer started counting, also those that reached no instance. Default: as for `rate`. */
  readonly failed?: number | undefined;
}

/** The observed state of a cluster. */
interface ObservedMembers extends Pick<DriftObservation, "expected" | "members" | "containers"> {
  /** The balancer's servers; undefined if there is no balancer, or it does not respond. */
  readonly servers: readonly BalancedServer[] | undefined;
  /** What each balancer has counted for each app. Default: the servers. */
  readonly backends?: readonly Traffic[];
  /** The workloads that are not ready. Default: none. */
  readonly unready?: readonly UnhealthyInstance[];
  /** The instances that fail their health command. Default: none. */
  readonly unhealthy?: readonly UnhealthyInstance[];
}

/** The groups in the order of the expected members, and then those that a failed `up` has not removed. */
export function groupsOf(observed: ObservedMembers): GroupStatus[] {
  const {
    expected,
    members = [],
    containers,
    servers,
    backends = servers,
    unhealthy = [],
  } = observed;
  const isServing = (server: BalancedServer) =>
    server.status === "up" && !unhealthy.some(({ member }) => isServerOf(server, member));
  const alive = new Set(members.filter(({ status }) => status === "alive").map(({ name }) => name));
  const serving = containers.filter(
    ({ isRunning, labels }) => isRunning && labels[roleLabel] === appRole,
  );
  const others = containers.filter(
    (container) => hasWorkload(container) && !expected.some(({ name }) => name === container.name),
  );
  const groups = new Set([
    ...expected.map(({ tags }) => tags["role"] ?? ""),
    ...[...serving, ...others].flatMap(({ labels }) => labels[groupLabel] ?? []),
  ]);
  return [...groups].map((group) => {
    const wanted = expected.filter(({ tags }) => tags["role"] === group);
    const instances = containers.filter(
      ({ labels }) => labels[roleLabel] === appRole && labels[groupLabel] === group,
    );
    const isBalanced =
      wanted.length === 0
        ? servers?.some(({ backend }) => backend === group)
        : wanted.some(({ tags }) => appTag in tags);
    const groupServers = isBalanced
      ? servers?.filter(({ backend }) => backend === group)
      : undefined;
    const traffic = groupServers && backends?.filter(({ backend }) => backend === group);
    const workloads = wanted.flatMap(({ name }) => workloadOf(observed, name) ?? []);
    const unexpected = others.filter(({ labels }) => labels[groupLabel] === group).length;
    const hasInstances = instances.length > 0;
    const app = {
      images: [...new Set(instances.flatMap(({ labels }) => labels[appLabel] ?? []))],
      running: hasInstances ? instances.filter(({ isRunning }) => isRunning).length : undefined,
      up: groupServers?.filter(isServing).length,
      rate: traffic?.reduce((sum, { rate }) => sum + rate, 0),
      failed: traffic?.reduce((sum, { failed }) => sum + failed, 0),
    };
    return {
      group,
      expected: wanted.length,
      alive: wanted.filter(({ name }) => alive.has(name)).length,
      ...(workloads.length > 0 && { ready: workloads.filter(({ isReady }) => isReady).length }),
      ...(unexpected > 0 && { unexpected }),
      app: hasInstances || groupServers !== undefined ? app : undefined,
    };
  });
}

/** The table that `npm run status` prints first. */
export function groupRows(groups: readonly GroupStatus[]): string[][] {
  const ifWorkloads = (cell: string) => (groups.some((group) => "ready" in group) ? [cell] : []);
  const ifApps = (...cells: string[]) => (groups.some(({ app }) => app) ? cells : []);
  const rows = groups.map(({ group, alive, ready, expected, unexpected, app }) => [
    group,
    `${alive} of ${expected}${unexpected ? `, and ${unexpected} more` : ""}`,
    ...ifWorkloads(ready === undefined ? "" : `${ready} of ${expected}`),
    ...ifApps(
      app === undefined ? "" : app.images.join(", ") || "your own",
      ...[app?.running, app?.up, app?.rate].map((count) => String(count ?? "")),
    ),
  ]);
  return [
    [
      "GROUP",
      "MEMBERS",
      ...ifWorkloads("READY"),
      ...ifApps("APP", "RUNNING", "SERVING", "REQUESTS/S"),
    ],
    ...rows,
  ];
}

/** The table of the members that do not belong to the stack, a row for each address. */
export function otherMemberRows(others: readonly Member[]): string[][] {
  const rows = [...Map.groupBy(others, ({ address }) => address)].map(([address, members]) => [
    address,
    `${members.filter(({ status }) => status === "alive").length} of ${members.length}`,
    summarizeNames(members.map(({ name }) => name)),
  ]);
  return [["NOT OF THIS STACK", "ALIVE", "MEMBERS"], ...rows];
}

// Reachability and round-trip times between members.

/**
 * By member name, then by queried agent: the round-trip time in milliseconds, or the member's status if the agent does
 * not see it alive, or `unknown` if the agent does not answer in time.
 */
type Reachability = ReadonlyMap<string, Readonly<Record<string, number | string>>>;

/** The maximum number of agents that are queried. */
const maxQueriedAgents = 10;

/** Milliseconds to wait for an agent. An unresponsive agent is reported as drift. */
const answerTimeout = 1000;

/** @param members as the first agent that answered sees them. */
export async function measureReachability(
  members: readonly OwnMember[],
  views: readonly View[],
): Promise<Reachability> {
  const answers = await Promise.all(
    views.slice(0, maxQueriedAgents).map(async (view) => {
      const found = await membersSeenBy(view, answerTimeout).catch(() => []);
      return {
        view,
        seen: new Map(ownMembers(found, members).map(({ name, status }) => [name, status])),
      };
    }),
  );
  const firstResponder = answers.find(({ seen }) => seen.size > 0);
  const coordinateOf = (name: string) =>
    firstResponder &&
    withAgent(firstResponder.view, (agent) => agent.coordinate(name)).catch(() => undefined);
  const coordinates = new Map(
    await Promise.all(
      members.map(
        async (member) => [member.name, await coordinateOf(memberNameOf(member))] as const,
      ),
    ),
  );
  return new Map(
    members.map(({ name }) => {
      const others = answers.filter(({ view }) => view.name !== name);
      const entries = others.map(({ view, seen }) => {
        const [from, to] = [coordinates.get(view.name), coordinates.get(name)];
        const status = seen.get(name) ?? (seen.size > 0 ? "missing" : "unknown");
        const isMeasured = status === "alive" && from !== undefined && to !== undefined;
        return [view.name, isMeasured ? Number(roundTrip(from, to).toFixed(2)) : status] as const;
      });
      return [name, Object.fromEntries(entries)];
    }),
  );
}
