/** Finds obstacles to a stack on several engines, or of services, before anything is created. */
import { pingEngine } from "../../docker/api.ts";
import { chosenEngine } from "../../docker/context.ts";
import { isEngineHere } from "../../docker/engineInfo.ts";
import type { FoundContainer, Inventory } from "../../docker/found.ts";
import { defaultHost, type EngineHost } from "../../docker/host.ts";
import { listContainers, listNetworks } from "../../docker/inventory.ts";
import { onEach, onEngine } from "../../docker/scope.ts";
import {
  listInSwarm,
  listNodes,
  type SwarmMembership,
  swarmMembership,
} from "../../docker/swarm.ts";
import { destroyCommand } from "../../host/advice.ts";
import { isShared } from "../../host/backend.ts";
import { owns } from "../../naming/labels.ts";
import { volumesOn } from "../../naming/names.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { containersOf } from "../plan/agents.ts";
import type { RecordedState } from "../state/recorded.ts";
import { placementErrors } from "../swarm/plan.ts";
import { guestErrors, subnetErrors, type WantedStack } from "./singleEngine.ts";
import { foreignNetworks, nameConflicts, otherStates } from "./takenNames.ts";

/** Lists the obstacles as `findSingleEngineErrors` does. */
export async function findSeveralEnginesErrors(
  wanted: WantedStack,
  inventory: Inventory,
  layerErrors: readonly string[],
): Promise<string[]> {
  const { settings, names, owner, agents } = wanted;
  const { engines } = settings;
  const places = await onEach(engines, swarmMembership);
  const nodes = places[0]!.ControlAvailable ? (await listNodes()).map(({ id }) => id) : [];
  const faults = swarmErrors(settings, places, nodes);
  if (faults.length > 0) return faults;
  const { foreign, networks } = inventory;
  const containers = [...containersOf(agents).keys()];
  const volumes = engines.flatMap(({ name }) => Object.values(volumesOn(names.volumes, name)));
  const others = otherStates(owner.labels, inventory.namesakes, [...containers, names.network]);
  if (others.length > 0) return others;
  const guests = await onEach(engines, () => guestErrors(wanted, inventory));
  const where = "one of the engines";
  return [
    ...nameConflicts(where, "container", containers, foreign.containers),
    ...nameConflicts(where, "volume", [...volumes, names.lease], foreign.volumes),
    ...nameConflicts(where, "network", [names.network], foreignNetworks(owner, networks)),
    ...subnetErrors(wanted, networks, await isEngineHere()),
    ...guests.flat(),
    ...layerErrors,
  ];
}

/** @param nodes the nodes of the first engine's Swarm. */
export function swarmErrors(
  { engines }: Pick<ClusterSettings, "engines">,
  places: readonly SwarmMembership[],
  nodes: readonly string[],
): string[] {
  const [manager, ...others] = engines;
  if (!places[0]!.ControlAvailable) {
    return [
      `the engine ${manager!.name}, the first of engines, is no manager of a Swarm; run \`docker swarm init\` there, ` +
        "and the command that it prints on each other host, or name a manager first",
    ];
  }
  return others
    .filter((_, index) => !nodes.includes(places[index + 1]!.NodeID ?? ""))
    .map(
      ({ name }) =>
        `the engine ${name} is not in the Swarm of ${manager!.name}; run on its host the command that ` +
        `\`docker swarm join-token worker\` prints on that of ${manager!.name}`,
    );
}

export async function findSwarmErrors(
  wanted: WantedStack,
  inventory: Inventory,
): Promise<string[]> {
  const { names, owner, services } = wanted;
  const { LocalNodeState: state, ControlAvailable: isManager } = await swarmMembership();
  if (!isManager) {
    return [
      state === "active"
        ? "swarm is services, but the engine is a worker of its Swarm; set dockerHost to one of the managers"
        : `swarm is services, but the engine's Swarm is ${state}; run \`docker swarm init\` there, and the command ` +
          "that it prints on each other host",
    ];
  }
  const others = otherStates(owner.labels, inventory.namesakes, [names.network]);
  if (others.length > 0) return others;
  const found = (await listInSwarm("service")).filter((service) => !owns(owner, service));
  const foreign = found.map(({ name }) => name);
  const own = services.map(({ name }) => name);
  const { networks } = inventory;
  return [
    ...placementErrors(services, await listNodes()),
    ...nameConflicts("the Swarm", "service", own, foreign),
    ...nameConflicts("the engine", "network", [names.network], foreignNetworks(owner, networks)),
    ...subnetErrors(wanted, networks, await isEngineHere()),
    ...(await guestErrors(wanted, inventory)),
  ];
}

/** Milliseconds in which it must answer. */
const answerTime = 5000;

/** Whether a state that names this machine's engine may be that of a cluster behind the same socket of another machine. */
export function mayBeElsewhere(host: string, env: NodeJS.ProcessEnv): boolean {
  return /^(unix|npipe):/.test(host) && isShared(env);
}

/** Whether the engine has anything of what a state lists. */
export function hasAnyOf(
  ids: ReadonlySet<string>,
  { containers, networks, volumes }: OwnObjects,
): boolean {
  const things = [...containers, ...networks].map(({ id }) => id);
  return [...things, ...volumes.map(({ name }) => name)].some((id) => ids.has(id));
}

type OwnObjects = Pick<Inventory, "containers" | "networks" | "volumes">;

/**
 * Looks at the engine on which the stack was brought up, if this process uses another one. The same engine can have
 * several addresses, so what the present one has is compared first.
 */
export async function checkPreviousEngine(
  { engineHost: former, ids }: Pick<RecordedState, "engineHost" | "ids">,
  inventory: OwnObjects,
): Promise<Findings> {
  if (former === undefined || ids.size === 0) return nothing;
  if (former.host === (chosenEngine()?.host ?? defaultHost)) {
    if (!mayBeElsewhere(former.host, process.env) || hasAnyOf(ids, inventory)) return nothing;
    const warning =
      `The state lists a cluster on the engine ${former.host}, but this machine's has nothing of it, so everything is recreated here. ` +
      "If it runs on another machine, it keeps running there unnoticed: run this there, or name that engine in dockerHost.";
    return { errors: [], warnings: [warning] };
  }
  if (inventory.networks.some(({ id }) => ids.has(id))) return nothing;
  const obstacle =
    `the cluster runs on the engine ${former.host}, and would keep running there unnoticed; to move it, let dockerHost name ` +
    `that engine again, run ${destroyCommand()}, and only then name the new one`;
  return await refuseIfThere(former, ids, listNetworks, obstacle);
}

/**
 * Looks for the containers of a state on the engines that have their names now. On another machine Pulumi would take them for
 * deleted, and make them anew without their data.
 */
export async function checkPreviousEngines(
  { engines }: Pick<ClusterSettings, "engines">,
  recorded: Pick<RecordedState, "engineHost" | "engineHosts" | "engines" | "ids">,
  containers: readonly Pick<FoundContainer, "id" | "engine">[],
): Promise<Findings> {
  const { engineHost, engineHosts, ids } = recorded;
  const places = [...recorded.engines.values()];
  // The only engine that a stack had has no name in the state, and goes on as the first of several.
  const only = engineHosts.length === 0 && engineHost && { name: engines[0]!.name, ...engineHost };
  const found = containers.filter(({ id }) => ids.has(id));
  const findings = (only ? [only] : engineHosts).map(async ({ name, ...former }) => {
    const present = engines.find((one) => one.name === name);
    const hadAny = places.some((place) => place.name === (only ? undefined : name));
    const hasAny = found.some(({ engine }) => engine?.name === name);
    if (present === undefined || !hadAny || hasAny) return nothing;
    const other = only ? found[0]?.engine : undefined;
    const obstacle = only
      ? `the cluster runs on the engine ${other?.name ?? former.host}, so engines has to begin with that one`
      : `engines has ${present.host} for ${name}, but what the stack has on ${name} is on ${former.host}; give the new ` +
        "engine another name";
    if (other !== undefined) return { errors: [obstacle], warnings: [] };
    if (present.host === former.host) return nothing;
    return await refuseIfThere(former, ids, () => listContainers({}), obstacle);
  });
  const all = await Promise.all(findings);
  return {
    errors: all.flatMap(({ errors }) => errors),
    warnings: all.flatMap(({ warnings }) => warnings),
  };
}

interface Findings {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

const nothing: Findings = { errors: [], warnings: [] };

async function refuseIfThere(
  former: EngineHost,
  ids: ReadonlySet<string>,
  list: () => Promise<readonly { readonly id: string }[]>,
  obstacle: string,
): Promise<Findings> {
  try {
    const found = await onEngine({ name: former.host, ...former }, async () => {
      await pingEngine(answerTime);
      return await list();
    });
    return found.some(({ id }) => ids.has(id)) ? { errors: [obstacle], warnings: [] } : nothing;
  } catch {
    const warning =
      `The stack was on the engine ${former.host}, which does not answer. What it has there is not removed, and runs ` +
      "on if that engine does.";
    return { errors: [], warnings: [warning] };
  }
}
