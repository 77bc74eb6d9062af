/** The status of each group, and the tables of the groups and of other stacks' members. */
import type { BalancedServer } from "../../lib/apps/balancer/control.ts";
import { hasWorkload } from "../../lib/cluster/containers/readiness.ts";
import { appLabel, appRole, groupLabel, memberLabel, roleLabel } from "../../lib/naming/labels.ts";
import { summarizeNames } from "../../lib/output/names.ts";
import type { Member } from "../../lib/serf/members.ts";
import { appTag } from "../../lib/settings/apps/groups.ts";
import { isServerOf, type ObservedMembers, workloadOf } from "./members.ts";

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
  const groupOf = (member: string) =>
    containers.find(({ labels }) => labels[memberLabel] === member)?.labels[groupLabel];
  const isServing = (server: BalancedServer) =>
    server.status === "up" &&
    !unhealthy.some(
      ({ member }) => groupOf(member) === server.backend && isServerOf(server, member),
    );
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
