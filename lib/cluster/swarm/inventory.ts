/** Finds and removes a stack's Swarm objects by their labels. */
import { type Engine, runDocker } from "../../docker/engine.ts";
import type { FoundLabels } from "../../docker/found.ts";
import { type RegistryLogin, withLogin } from "../../docker/images/logins.ts";
import { listContainers } from "../../docker/inventory.ts";
import { requestIfExists } from "../../docker/requests.ts";
import {
  listSwarmObjects,
  readSwarm,
  removeSwarmObjects,
  requireLeader,
  swarmMembership,
  type SwarmObject,
  type SwarmPart,
} from "../../docker/swarm.ts";
import { poll } from "../../system/poll.ts";
import { type Labels, ownerLabel, projectLabel } from "../../naming/labels.ts";
import { project } from "../../naming/names.ts";

/** The Swarm objects with all these labels; none if the Docker engine is not a manager. */
export async function objectsInSwarm(
  engine: Engine,
  labels: FoundLabels,
  kinds: readonly SwarmObject["kind"][] = ["service", "secret", "configuration"],
): Promise<SwarmObject[]> {
  const { ControlAvailable: isManager } = await swarmMembership(engine);
  if (!isManager) return [];
  await requireLeader(engine);
  return (await Promise.all(kinds.map((kind) => listSwarmObjects(engine, kind, labels)))).flat();
}

/** The labels of the ownership records of all Swarm service stacks; empty if the Docker engine is not a manager. */
export async function listSwarmOwnershipRecords(engine: Engine): Promise<FoundLabels[]> {
  const configs = await objectsInSwarm(engine, { [projectLabel]: project }, ["configuration"]);
  return configs.map(({ labels }) => labels).filter((labels) => labels[ownerLabel] !== undefined);
}

export async function removeFromSwarm(
  engine: Engine,
  part: SwarmPart,
  objects: readonly SwarmObject[],
): Promise<void> {
  const services = objects.filter(({ kind }) => kind === "service");
  await removeSwarmObjects(engine, services);
  // A task that is still stopping keeps its secrets in use. If other services remain, their tasks keep running.
  const hasOthers = async () => (await listSwarmObjects(engine, "service", part.labels)).length > 0;
  if (services.length > 0 && !(await hasOthers())) await waitForRemoval(engine, part);
  const files = objects.filter(({ kind }) => kind !== "service");
  await removeSwarmObjects(engine, files);
}

export interface SwarmLoginInput {
  readonly labels: Labels;
  readonly login: RegistryLogin;
}

/**
 * Passes registry credentials to services, without replacing tasks. Swarm keeps the credentials of a service's last
 * update, and needs them whenever it starts a task on a node without the image.
 */
export async function updateRegistryAuth(
  engine: Engine,
  { labels, login }: SwarmLoginInput,
): Promise<void> {
  const services = await listSwarmObjects(engine, "service", labels);
  await withLogin(login, async (options) => {
    for (const { id } of services) {
      const update = ["service", "update", "--detach", "--quiet", "--with-registry-auth", id];
      await runDocker(engine, [...options, ...update], 60_000);
    }
  });
}

/** Milliseconds until the nodes must be clean: an agent's stop grace period, plus a margin for a busy or slow node. */
const removalTimeout = 90_000;

/** Waits until no Swarm node has anything left of a stack's deleted services. */
export async function waitForRemoval(engine: Engine, input: SwarmPart): Promise<void> {
  const remaining = await poll(() => listRemaining(engine, input), {
    until: ({ length }) => length === 0,
    timeout: removalTimeout,
  });
  if (remaining.length === 0) return;
  throw new Error(
    `The services are deleted, but after ${removalTimeout / 1000} s these are left:\n${remaining.join("\n")}\n` +
      "If a node is lost, remove it from the Swarm with `docker node rm --force NODE`, then run this again.",
  );
}

/** The terminal states of a task. */
const terminalStates = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** One line for each task, container or node that is not clean yet. */
async function listRemaining(engine: Engine, { network, labels }: SwarmPart): Promise<string[]> {
  const path = `/networks/${network}?verbose=true`;
  const [{ tasks }, containers, networkDetails] = await Promise.all([
    readSwarm(engine, { network, labels }),
    listContainers(engine, labels),
    requestIfExists(engine, { method: "GET", path }) as Promise<
      { readonly Services?: Readonly<Record<string, unknown>> | null } | undefined
    >,
  ]);
  return [
    ...tasks.flatMap(({ id, node, state }) =>
      node === undefined || terminalStates.includes(state)
        ? []
        : [`task ${id} on ${node.name}, ${state}`],
    ),
    ...containers.map(({ name }) => `container ${name}`),
    // The names of other nodes that still have the network; a node releases it with its last task.
    ...Object.keys(networkDetails?.Services ?? {})
      .filter((name) => name !== "")
      .map((name) => `the network ${network} on ${name}`),
  ];
}
