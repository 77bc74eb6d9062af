/** Preflight checks for a stack on several Docker engines or with Swarm services, run before anything is created. */
import { type Engine, engineAt, listOnEach, pingEngine } from "../../docker/engine.ts";
import { isEngineOnThisHost } from "../../docker/engineInfo.ts";
import type { FoundContainer, Inventory } from "../../docker/found.ts";
import type { EngineHost } from "../../docker/host.ts";
import { listContainers, listNetworks } from "../../docker/inventory.ts";
import {
  listSwarmObjects,
  listNodes,
  type SwarmMembership,
  swarmMembership,
} from "../../docker/swarm.ts";
import { destroyCommand } from "../../output/advice.ts";
import { isShared } from "../../pulumi/backend.ts";
import { owns } from "../../naming/labels.ts";
import { volumesOn } from "../../naming/names.ts";
import { serviceType } from "../../naming/resourceTypes.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { containersOf } from "../plan/agents.ts";
import type { RecordedState } from "../state/recorded.ts";
import { select } from "../state/resources.ts";
import { placementErrors } from "../swarm/plan.ts";
import { foreignContainerErrors, rollingErrors, subnetErrors } from "./singleEngine.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { foreignNetworks, nameConflicts, otherStateErrors } from "./takenNames.ts";

/** Lists the preflight errors in the same form as `findSingleEngineErrors`. */
export async function findSeveralEnginesErrors(
  wanted: DesiredStack,
  inventory: Inventory,
  layerErrors: readonly string[],
): Promise<string[]> {
  const { settings, engines, names, owner, agents } = wanted;
  const memberships = await Promise.all(engines.map(swarmMembership));
  const nodes = memberships[0]!.ControlAvailable
    ? (await listNodes(engines[0])).map(({ id }) => id)
    : [];
  const membershipErrors = swarmErrors(settings, memberships, nodes);
  if (membershipErrors.length > 0) return membershipErrors;
  const { foreign, networks } = inventory;
  const containers = [...containersOf(agents).keys()];
  const volumes = engines.flatMap(({ name }) => Object.values(volumesOn(names.volumes, name)));
  const stateErrors = otherStateErrors(owner.labels, inventory.otherStates, [
    ...containers,
    names.network,
  ]);
  if (stateErrors.length > 0) return stateErrors;
  const guests = await listOnEach(engines, (engine) =>
    foreignContainerErrors(engine, wanted, inventory),
  );
  const where = "one of the engines";
  return [
    ...nameConflicts(where, "container", containers, foreign.containers),
    ...nameConflicts(where, "volume", [...volumes, names.ownership], foreign.volumes),
    ...nameConflicts(where, "network", [names.network], foreignNetworks(owner, networks)),
    ...subnetErrors(wanted, networks, await isEngineOnThisHost(engines[0])),
    ...rollingErrors(wanted, inventory),
    ...guests,
    ...layerErrors,
  ];
}

/** @param nodes the nodes of the first engine's Swarm. */
export function swarmErrors(
  { engines }: Pick<ClusterSettings, "engines">,
  memberships: readonly SwarmMembership[],
  nodes: readonly string[],
): string[] {
  const [manager, ...otherEngines] = engines;
  if (!memberships[0]!.ControlAvailable) {
    return [
      `the engine ${manager!.name}, the first of engines, is no manager of a Swarm; run \`docker swarm init\` there, ` +
        "and the command that it prints on each other host, or name a manager first",
    ];
  }
  return otherEngines
    .filter((_, index) => !nodes.includes(memberships[index + 1]!.NodeID ?? ""))
    .map(
      ({ name }) =>
        `the engine ${name} is not in the Swarm of ${manager!.name}; run on its host the command that ` +
        `\`docker swarm join-token worker\` prints on that of ${manager!.name}`,
    );
}

export async function findSwarmErrors(
  wanted: DesiredStack,
  inventory: Inventory,
): Promise<string[]> {
  const [engine] = wanted.engines;
  const { names, owner, services } = wanted;
  const { LocalNodeState: state, ControlAvailable: isManager } = await swarmMembership(engine);
  if (!isManager) {
    return [
      state === "active"
        ? "swarm is services, but the engine is a worker of its Swarm; set dockerHost to one of the managers"
        : `swarm is services, but the engine's Swarm is ${state}; run \`docker swarm init\` there, and the command ` +
          "that it prints on each other host",
    ];
  }
  const stateErrors = otherStateErrors(owner.labels, inventory.otherStates, [names.network]);
  if (stateErrors.length > 0) return stateErrors;
  const found = (await listSwarmObjects(engine, "service")).filter(
    (service) => !owns(owner, service),
  );
  const foreign = found.map(({ name }) => name);
  const serviceNames = services.map(({ name }) => name);
  const { networks } = inventory;
  return [
    ...placementErrors(services, await listNodes(engine)),
    ...nameConflicts("the Swarm", "service", serviceNames, foreign),
    ...nameConflicts("the engine", "network", [names.network], foreignNetworks(owner, networks)),
    ...subnetErrors(wanted, networks, await isEngineOnThisHost(engine)),
    ...(await foreignContainerErrors(engine, wanted, inventory)),
  ];
}

/** Pulumi would delete the apps' services, and then fail on a network that the members' services still use. */
export function serviceSubnetErrors({ settings, recorded }: DesiredStack): string[] {
  const [{ subnet }, { cidr }] = [recorded.allocation, settings.subnet];
  const runsServices = select(recorded.resources, { type: serviceType }).length > 0;
  if (!runsServices || subnet === undefined || subnet === cidr) return [];
  return [
    `subnet is ${cidr}, but the services run in ${subnet}, and Swarm cannot replace their network; set subnet back, ` +
      `or first destroy the stack with ${destroyCommand()}`,
  ];
}

/** Milliseconds within which a previous Docker engine must respond. */
const pingTimeout = 5000;

/** Whether a state that names a local socket may describe a cluster on another machine with the same socket path. */
export function mayBeOnAnotherMachine(host: string, env: NodeJS.ProcessEnv): boolean {
  return /^(unix|npipe):/.test(host) && isShared(env);
}

/** Whether the Docker engine has any of the objects that a state lists. */
export function hasRecordedObjects(
  ids: ReadonlySet<string>,
  { containers, networks, volumes }: OwnObjects,
): boolean {
  const objectIds = [...containers, ...networks].map(({ id }) => id);
  return [...objectIds, ...volumes.map(({ name }) => name)].some((id) => ids.has(id));
}

type OwnObjects = Pick<Inventory, "containers" | "networks" | "volumes">;

/**
 * Inspects the Docker engine to which the stack was deployed, if it is not this one. An engine can have
 * several addresses, so the objects on this one are compared first.
 */
export async function checkPreviousEngine(
  engine: Engine,
  { engineHost: previous, ids }: Pick<RecordedState, "engineHost" | "ids">,
  inventory: OwnObjects,
): Promise<Findings> {
  if (previous === undefined || ids.size === 0) return noFindings;
  if (previous.host === engine.address.host) {
    if (!mayBeOnAnotherMachine(previous.host, process.env) || hasRecordedObjects(ids, inventory))
      return noFindings;
    const warning =
      `The state lists a cluster on the engine ${previous.host}, but this machine's has nothing of it, so everything is recreated here. ` +
      "If it runs on another machine, it keeps running there unnoticed: run this there, or name that engine in dockerHost.";
    return { errors: [], warnings: [warning] };
  }
  if (inventory.networks.some(({ id }) => ids.has(id))) return noFindings;
  const error =
    `the cluster runs on the engine ${previous.host}, and would keep running there unnoticed; to move it, let dockerHost name ` +
    `that engine again, run ${destroyCommand()}, and only then name the new one`;
  return await refuseIfStillDeployed(previous, ids, listNetworks, error);
}

/**
 * Checks that the recorded containers are on the engines that now have the recorded names. If a name points to another
 * machine, Pulumi would consider the containers deleted and recreate them without their data.
 */
export async function checkPreviousEngines(
  { engines }: Pick<ClusterSettings, "engines">,
  recorded: Pick<RecordedState, "engineHost" | "engineHosts" | "engines" | "ids">,
  containers: readonly Pick<FoundContainer, "id" | "engine">[],
): Promise<Findings> {
  const { engineHost, engineHosts, ids } = recorded;
  const recordedEngines = [...recorded.engines.values()];
  // The engine of a single-engine stack has no name in the state, and becomes the first of several.
  const singleEngine = engineHosts.length === 0 &&
    engineHost && { name: engines[0]!.name, ...engineHost };
  const found = containers.filter(({ id }) => ids.has(id));
  const findings = (singleEngine ? [singleEngine] : engineHosts).map(
    async ({ name, ...previous }) => {
      const configured = engines.find((engine) => engine.name === name);
      const hadContainers = recordedEngines.some(
        (engine) => engine.name === (singleEngine ? undefined : name),
      );
      const hasContainers = found.some(({ engine }) => engine.name === name);
      if (configured === undefined || !hadContainers || hasContainers) return noFindings;
      const actualEngine = singleEngine ? found[0]?.engine : undefined;
      const error = singleEngine
        ? `the cluster runs on the engine ${actualEngine?.name ?? previous.host}, so engines has to begin with that one`
        : `engines has ${configured.host} for ${name}, but what the stack has on ${name} is on ${previous.host}; give the new ` +
          "engine another name";
      if (actualEngine !== undefined) return { errors: [error], warnings: [] };
      if (configured.host === previous.host) return noFindings;
      return await refuseIfStillDeployed(
        previous,
        ids,
        (engine) => listContainers(engine, {}),
        error,
      );
    },
  );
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

const noFindings: Findings = { errors: [], warnings: [] };

async function refuseIfStillDeployed(
  previous: EngineHost,
  ids: ReadonlySet<string>,
  list: (engine: Engine) => Promise<readonly { readonly id: string }[]>,
  error: string,
): Promise<Findings> {
  try {
    const engine = engineAt(previous, "The previous engine");
    await pingEngine(engine, pingTimeout);
    const found = await list(engine);
    return found.some(({ id }) => ids.has(id)) ? { errors: [error], warnings: [] } : noFindings;
  } catch {
    const warning =
      `The stack was on the engine ${previous.host}, which does not answer. What it has there is not removed, and runs ` +
      "on if that engine does.";
    return { errors: [], warnings: [warning] };
  }
}
