/** The members one by one, each with the app beside it. */
import type { BalancedServer } from "../../../lib/apps/servers.ts";
import { ask, membersSeenBy, type View } from "../../../lib/cluster/membership/views.ts";
import {
  appLabel,
  appRole,
  engineLabel,
  groupLabel,
  memberLabel,
  roleLabel,
} from "../../../lib/naming/labels.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { roundTrip } from "../../../lib/serf/messages.ts";
import { appTag } from "../../../lib/settings/apps/groups.ts";
import type { DriftObservation } from "../drift/inspect.ts";

export type MemberStatus = ReturnType<typeof membersOf>[number];

/** The expected members in their order, then those that nobody expects. */
export function membersOf(found: Found, sights: Sights) {
  const { expected, members = [], containers, servers = [] } = found;
  const seen = new Map(members.map((member) => [member.name, member]));
  const names = new Set(expected.map(({ name }) => name));
  const others = members.filter(({ name, status }) => !names.has(name) && status !== "left");
  return [...expected, ...others].map(({ name, address, tags }) => {
    const group = tags["role"] ?? "";
    const own = containers.find((one) => one.name === name);
    const instance = containers
      .filter(({ labels }) => labels[roleLabel] === appRole && labels[memberLabel] === name)
      .toSorted((one, other) => Number(other.isRunning) - Number(one.isRunning))[0];
    const server =
      appTag in tags ? servers.find((one) => one.backend === group && isOf(one, name)) : undefined;
    const app = {
      /** Undefined if the container is the user's own. */
      image: instance?.labels[appLabel],
      /** The balancer's word for it, or else the engine's. */
      status: stoppedAs(instance) ?? server?.status ?? "running",
      /** The requests of the last second; undefined if no balancer sends it any. */
      rate: server?.rate,
      /** The requests that it has failed since the balancer began to count. */
      failed: server?.failed,
    };
    return {
      name,
      group,
      /** The engine or the Swarm's node that runs it; undefined if the stack has one. */
      host: tags["host"] ?? own?.labels[engineLabel],
      address,
      /** Serf's word for it, or the engine's if its container does not run. */
      status: stoppedAs(own) ?? seen.get(name)?.status ?? "missing",
      /** Undefined if there is none beside it. */
      app: instance || server ? app : undefined,
      seenBy: sights.get(name) ?? {},
    };
  });
}

/** The engine's word for a container that does not run; undefined if it runs, or if there is none. */
function stoppedAs(container: Found["containers"][number] | undefined): string | undefined {
  return container?.isRunning === false ? (container.state ?? "stopped") : undefined;
}

/** The balancer leaves out what the names of all members begin with. */
function isOf({ member }: BalancedServer, name: string): boolean {
  return member === name || name.endsWith(`-${member}`);
}

// Answers whether a cluster and its apps are well, in as few lines as there are groups.

export type GroupStatus = ReturnType<typeof groupsOf>[number];

/** What was found of a cluster; see `inspectForDrift`. */
interface Found extends Pick<DriftObservation, "expected" | "members" | "containers"> {
  /** What the balancer sees; undefined if there is none, or if it does not answer. */
  readonly servers: readonly BalancedServer[] | undefined;
}

/** The groups in the order of the expected members. */
export function groupsOf({ expected, members = [], containers, servers }: Found) {
  const alive = new Set(members.filter(({ status }) => status === "alive").map(({ name }) => name));
  const groups = new Set(expected.map(({ tags }) => tags["role"] ?? ""));
  return [...groups].map((group) => {
    const wanted = expected.filter(({ tags }) => tags["role"] === group);
    const instances = containers.filter(
      ({ labels }) => labels[roleLabel] === appRole && labels[groupLabel] === group,
    );
    const isBalanced = wanted.some(({ tags }) => appTag in tags);
    const own = isBalanced ? servers?.filter(({ backend }) => backend === group) : undefined;
    const hasInstances = instances.length > 0;
    const app = {
      /** By name; several while a roll-out goes on, none if the containers are the user's own. */
      images: [...new Set(instances.flatMap(({ labels }) => labels[appLabel] ?? []))],
      /** Undefined if the containers are the user's own. */
      running: hasInstances ? instances.filter(({ isRunning }) => isRunning).length : undefined,
      /** How many get requests; undefined, as the next, if no balancer sends the app any. */
      up: own?.filter(({ status }) => status === "up").length,
      /** The requests of the last second. */
      rate: own?.reduce((sum, { rate }) => sum + rate, 0),
    };
    return {
      group,
      expected: wanted.length,
      alive: wanted.filter(({ name }) => alive.has(name)).length,
      app: hasInstances || own !== undefined ? app : undefined,
    };
  });
}

/** The table that `npm run status` prints first. */
export function groupRows(groups: readonly GroupStatus[]): string[][] {
  const rows = groups.map(({ group, alive, expected, app }) => [
    group,
    `${alive} of ${expected}`,
    app === undefined ? "" : app.images.join(", ") || "your own",
    ...[app?.running, app?.up, app?.rate].map((count) => String(count ?? "")),
  ]);
  return [["GROUP", "MEMBERS", "APP", "RUNNING", "GET REQUESTS", "REQUESTS/S"], ...rows];
}

// Who sees whom, and how fast.

/**
 * By a member's name, then by the agents that were asked: the milliseconds of a round trip, or their word for the member if they
 * do not see it alive.
 */
type Sights = ReadonlyMap<string, Readonly<Record<string, number | string>>>;

/** Of a large cluster this many agents are asked. */
const mostAsked = 10;

/** Milliseconds until an agent must answer; one that does not is among the faults. */
const answerTimeout = 1000;

/** @param members as the first agent that answered sees them. */
export async function sightsOf(
  members: readonly Member[],
  views: readonly View[],
): Promise<Sights> {
  const answers = await Promise.all(
    views.slice(0, mostAsked).map(async (view) => {
      const found = await membersSeenBy(view, answerTimeout).catch(() => []);
      return { view, seen: new Map(found.map(({ name, status }) => [name, status])) };
    }),
  );
  const asked = answers.filter(({ seen }) => seen.size > 0);
  const [speaker] = asked;
  if (speaker === undefined) return new Map();
  const coordinateOf = (name: string) =>
    ask(speaker.view, (agent) => agent.coordinate(name)).catch(() => undefined);
  const coordinates = new Map(
    await Promise.all(members.map(async ({ name }) => [name, await coordinateOf(name)] as const)),
  );
  return new Map(
    members.map(({ name }) => {
      const others = asked.filter(({ view }) => view.name !== name);
      const sights = others.map(({ view, seen }) => {
        const [one, other] = [coordinates.get(view.name), coordinates.get(name)];
        const status = seen.get(name) ?? "missing";
        const isMeasured = status === "alive" && one !== undefined && other !== undefined;
        return [view.name, isMeasured ? Number(roundTrip(one, other).toFixed(2)) : status] as const;
      });
      return [name, Object.fromEntries(sights)];
    }),
  );
}
