/** The status of each member, with its app or workload. */
import type { BalancedServer, Traffic } from "../../lib/apps/balancer/control.ts";
import { hasWorkload } from "../../lib/cluster/containers/readiness.ts";
import { appLabel, appRole, engineLabel, memberLabel, roleLabel } from "../../lib/naming/labels.ts";
import { gossipPort } from "../../lib/serf/config.ts";
import type { Member } from "../../lib/serf/members.ts";
import { appTag } from "../../lib/settings/apps/groups.ts";
import type { UnhealthyInstance } from "../drift/health.ts";
import type { DriftObservation } from "../drift/inspect.ts";
import type { Reachability } from "./reachability.ts";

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
  /** Docker's state if the container is stopped or `removed`, `down` if it fails its health command, or else the balancer's status. */
  readonly status: string;
  /** Requests a second; undefined if the app is not behind a balancer. */
  readonly rate: number | undefined;
  /** Failed requests since the balancer started counting. */
  readonly failed: number | undefined;
}

/** The observed state of a cluster. */
export interface ObservedMembers extends Pick<
  DriftObservation,
  "expected" | "members" | "containers" | "withApps"
> {
  /** The balancer's servers; undefined if there is no balancer, or it does not respond. */
  readonly servers: readonly BalancedServer[] | undefined;
  /** What each balancer has counted for each app. Default: the servers. */
  readonly backends?: readonly Traffic[];
  /** The workloads that are not ready. Default: none. */
  readonly unready?: readonly UnhealthyInstance[];
  /** The instances that fail their health command. Default: none. */
  readonly unhealthy?: readonly UnhealthyInstance[];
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
    const isRemoved = instance === undefined && observed.withApps?.includes(name) === true;
    const ownStatus = isRemoved ? "removed" : stoppedState(instance);
    const app = {
      image: instance?.labels[appLabel],
      status: ownStatus ?? (isUnhealthy ? "down" : (server?.status ?? "running")),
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
      app: instance || server || isRemoved ? app : undefined,
      workload: workloadOf(observed, name),
      seenBy: reachability.get(name) ?? {},
    };
  });
}

export function workloadOf(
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

/** Whether a member's status, or an entry of its `seenBy`, is that of a graceful leave. */
export const isLeaving = (status: string | number): boolean =>
  status === "leaving" || status === "left";

/** Whether a member that was listed as alive had begun to leave when the other agents were asked. */
export function hasLeftSinceListed({ status, seenBy }: MemberStatus): boolean {
  return status === "alive" && Object.values(seenBy).some(isLeaving);
}

/** The balancer omits the prefix that all member names share. */
export function isServerOf({ member }: BalancedServer, name: string): boolean {
  return member === name || name.endsWith(`-${member}`);
}
