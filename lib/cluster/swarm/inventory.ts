/** What a stack has in its engine's Swarm, found by its labels. */
import type { FoundLabels } from "../../docker/found.ts";
import { type RegistryLogin, withLogin } from "../../docker/images/logins.ts";
import { listContainers } from "../../docker/inventory.ts";
import { requestIfExists } from "../../docker/requests.ts";
import { currentEnvironment } from "../../docker/scope.ts";
import {
  listInSwarm,
  readSwarm,
  removeEach,
  requireLeader,
  swarmMembership,
  type SwarmObject,
  type SwarmPart,
} from "../../docker/swarm.ts";
import { docker, pollUntil } from "../../host/run.ts";
import { type Labels, ownerLabel, projectLabel } from "../../naming/labels.ts";
import { project } from "../../naming/names.ts";

/** The things with all these labels; none if the engine is not a manager. */
export async function objectsInSwarm(
  labels: FoundLabels,
  kinds: readonly SwarmObject["kind"][] = ["service", "secret", "configuration"],
): Promise<SwarmObject[]> {
  const { ControlAvailable: isManager } = await swarmMembership();
  if (!isManager) return [];
  await requireLeader();
  return (await Promise.all(kinds.map((kind) => listInSwarm(kind, labels)))).flat();
}

/** The labels of the leases of all stacks of services; empty if the engine is not a manager. */
export async function listSwarmLeases(): Promise<FoundLabels[]> {
  const configurations = await objectsInSwarm({ [projectLabel]: project }, ["configuration"]);
  return configurations
    .map(({ labels }) => labels)
    .filter((labels) => labels[ownerLabel] !== undefined);
}

export async function removeFromSwarm(
  part: SwarmPart,
  things: readonly SwarmObject[],
): Promise<void> {
  const services = things.filter(({ kind }) => kind === "service");
  await removeEach(services);
  // A task that still ends would keep its secrets. If other services go on, so do their tasks.
  if (services.length > 0 && (await listInSwarm("service", part.labels)).length === 0) {
    await waitForRemoval(part);
  }
  await removeEach(things.filter(({ kind }) => kind !== "service"));
}

export interface SwarmLoginInput {
  readonly labels: Labels;
  readonly login: RegistryLogin;
}

/**
 * Gives a login to services. Swarm keeps the one that came with their last change, and needs it whenever it starts a task on a
 * node without the image. No task is replaced for it.
 */
export async function passLogin({ labels, login }: SwarmLoginInput): Promise<void> {
  const services = await listInSwarm("service", labels);
  await withLogin(login, async (options) => {
    for (const { id } of services) {
      const update = ["service", "update", "--detach", "--quiet", "--with-registry-auth", id];
      await docker([...options, ...update], 60_000, currentEnvironment());
    }
  });
}

/** Milliseconds until the nodes must be clean: an agent's grace, and the rest for a busy or slow node. */
const limit = 90_000;

/** Waits until no node of the Swarm has anything of a stack's services, which have been deleted. */
export async function waitForRemoval(input: SwarmPart): Promise<void> {
  const left = await pollUntil(
    ({ length }) => length === 0,
    limit,
    () => whatIsLeft(input),
  );
  if (left.length === 0) return;
  throw new Error(
    `The services are deleted, but after ${limit / 1000} s these are left:\n${left.join("\n")}\n` +
      "If a node is lost, remove it from the Swarm with `docker node rm --force NODE`, then run this again.",
  );
}

/** The states in which a task has ended. */
const over = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

/** One line for each task, container or node that is not clean yet. */
async function whatIsLeft({ network, labels }: SwarmPart): Promise<string[]> {
  const path = `/networks/${network}?verbose=true`;
  const [{ tasks }, containers, found] = await Promise.all([
    readSwarm({ network, labels }),
    listContainers({ ...labels }),
    requestIfExists({ method: "GET", path }) as Promise<
      { readonly Services?: Readonly<Record<string, unknown>> | null } | undefined
    >,
  ]);
  return [
    ...tasks.flatMap(({ id, node, state }) =>
      node === undefined || over.includes(state) ? [] : [`task ${id} on ${node.name}, ${state}`],
    ),
    ...containers.map(({ name }) => `container ${name}`),
    // The other nodes that have it, by their names; a node gives it up with the last task.
    ...Object.keys(found?.Services ?? {})
      .filter((name) => name !== "")
      .map((name) => `the network ${network} on ${name}`),
  ];
}
