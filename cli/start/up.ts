/** Runs `pulumi up`. Stacks with Swarm services are refreshed first. */
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import { listNetworks } from "../../lib/docker/inventory.ts";
import { listSwarmObjects, requireLeader } from "../../lib/docker/swarm.ts";
import {
  commandType,
  dockerProviderType,
  networkType,
  type Outputs,
  type RecordedResource,
  secretType,
  serviceConfigType,
  serviceType,
} from "../../lib/naming/resourceTypes.ts";
import { afterUp, type UpListener } from "./afterUp.ts";
import { applyPlan } from "./plan.ts";
import { interruptibleUp } from "../pulumi/interruptibleUp.ts";
import { deploy, deployArguments } from "../pulumi/deploy.ts";
import { editDeployment, type Stack } from "../stack/state.ts";
import { withDiagnosticsLast } from "../pulumi/diagnosticsLast.ts";
import { passingOn } from "../pulumi/run.ts";

/** @param plan the file of a saved plan that constrains the update. */
export async function bringUp(target: Stack, plan?: string, onUp?: UpListener): Promise<number> {
  const code = await (plan === undefined ? deployUp(target) : deployPlan(target, plan));
  if (code === 0) await afterUp(target, onUp);
  return code;
}

async function deployPlan(target: Stack, plan: string): Promise<number> {
  if (await hasMoved(target.engine, target.resources)) await recordCurrentEngine(target);
  return await applyPlan(target, plan, await planRefreshOptions(target));
}

/**
 * Refreshes Swarm services first, because updating a service that was removed from the Swarm would fail. Containers
 * need no refresh: the Pulumi program inspects them, which is faster.
 */
async function deployUp(target: Stack): Promise<number> {
  const { stack, env, resources, engine } = target;
  const refreshFlags = await refreshOptions(engine, resources);
  if (refreshFlags.length === 0) {
    if (await hasMoved(engine, resources)) await recordCurrentEngine(target);
    // A new stack has no member to lose.
    if (!readRecordedState(resources).hasResources) return await deploy("up", stack, env);
    const hasColors = process.stdout.isTTY && process.stdout.hasColors();
    const args = deployArguments("up", stack, env, hasColors ? ["--color", "always"] : []);
    return await withDiagnosticsLast((write) => interruptibleUp(args, env, passingOn(write)));
  }
  const present = await findExistingInSwarm(engine, resources);
  if (isManagerChanged(engine, resources)) {
    // If none of the resources exist, this is a different Swarm. The program reports that before Pulumi refreshes
    // anything.
    if (present.length === 0) return await deploy("up", stack, env, ...refreshFlags);
    await recordCurrentEngine(target);
  }
  const excluded = present.flatMap(({ urn }) => ["--exclude", urn]);
  const code = await deploy("refresh", stack, env, ...excluded);
  return code === 0 ? await deploy("up", stack, env) : code;
}

/**
 * The recorded networks, secrets and configs that exist in the Swarm. They are excluded from the refresh.
 *
 * The Docker provider treats such a resource as deleted whenever a read fails, even if a manager only missed a single
 * request. The state would lose the resource, and then all tasks would be replaced, or the network could not be
 * recreated.
 * Source: `resourceDockerNetworkReadRefreshFunc`, `resourceDockerSecretRead` and `resourceDockerConfigRead` in
 * https://github.com/kreuzwerker/terraform-provider-docker/tree/master/internal/provider
 */
async function findExistingInSwarm(
  engine: Engine,
  resources: readonly RecordedResource[],
): Promise<RecordedResource[]> {
  const listings = [
    listNetworks(engine),
    listSwarmObjects(engine, "secret"),
    listSwarmObjects(engine, "configuration"),
  ];
  const ids = new Set((await Promise.all(listings)).flat().map(({ id }) => id));
  const unreliableTypes: readonly string[] = [networkType, secretType, serviceConfigType];
  return resources.filter(
    ({ type, id }) => id !== undefined && unreliableTypes.includes(type) && ids.has(id),
  );
}

/**
 * Whether the address or certificate folder of a stack's Docker engine differs from the state. The engine is identified
 * by its networks. Always false for a stack with several engines.
 */
export async function hasMoved(
  engine: Engine,
  resources: readonly RecordedResource[],
): Promise<boolean> {
  const { engineHost, engineHosts, ids } = readRecordedState(resources);
  if (engineHost === undefined || engineHosts.length > 0) return false;
  const { host, certPath } = engine.address;
  if (engineHost.host === host) {
    return engineHost.certPath !== undefined && engineHost.certPath !== certPath;
  }
  const networks = await listNetworks(engine).catch(() => []);
  return networks.some(({ id }) => ids.has(id));
}

/**
 * Writes the current Docker engine or Swarm manager into the state. A refresh uses the recorded engine unless it runs
 * the program, which fails when components have changed. Delete commands always use the recorded engine.
 */
export async function recordCurrentEngine(target: Stack): Promise<Stack> {
  const edit = ({ resources = [] }: Partial<Stack>) => ({
    resources: resources.map((resource) => withCurrentEngine(target.engine, resource)),
  });
  await editDeployment(target, edit);
  return { ...target, ...edit(target) };
}

function withCurrentEngine(engine: Engine, resource: RecordedResource): RecordedResource {
  const { type, inputs, outputs } = resource;
  if (type !== dockerProviderType && type !== commandType) return resource;
  const { host, certPath = "" } = engine.address;
  const withEngine = (values: Outputs = {}): Outputs => {
    if (type === dockerProviderType) return { ...values, host, certPath };
    const environment = values["environment"] as Outputs | undefined;
    // A command without DOCKER_HOST finds the engine the same way as this process.
    if (environment?.["DOCKER_HOST"] === undefined) return values;
    return { ...values, environment: { ...environment, ...engineEnvironment(engine.address) } };
  };
  return { ...resource, inputs: withEngine(inputs), outputs: withEngine(outputs) };
}

/**
 * The options that make Pulumi refresh Swarm resources; empty if the members are containers. Requires a Swarm leader,
 * because Pulumi would otherwise treat all resources as deleted.
 */
export async function refreshOptions(
  engine: Engine,
  resources: readonly RecordedResource[],
): Promise<string[]> {
  if (!readRecordedState(resources).hasServices) return [];
  await requireLeader(engine);
  return ["--refresh", ...(isManagerChanged(engine, resources) ? ["--run-program"] : [])];
}

/**
 * The options with which a plan is saved and applied, so that it recreates a Swarm service that is gone. Otherwise it
 * does not refresh: that is unreliable, as {@link findExistingInSwarm} says, and a plan cannot exclude resources from it.
 */
export async function planRefreshOptions({ engine, resources }: Stack): Promise<string[]> {
  const recorded = resources.filter(({ type }) => type === serviceType);
  if (recorded.length === 0) return [];
  // If the engine does not answer, the program reports that.
  const services = await listSwarmObjects(engine, "service").catch(() => undefined);
  const isGone = ({ id }: RecordedResource) => services?.every((service) => service.id !== id);
  return recorded.some(isGone) ? await refreshOptions(engine, resources) : [];
}

/**
 * Whether the state records a different manager than this process uses. Unless the program runs first, Pulumi would
 * refresh through the recorded manager, which may be down.
 */
function isManagerChanged(engine: Engine, resources: readonly RecordedResource[]): boolean {
  const provider = resources.find(({ type }) => type === dockerProviderType);
  const host = provider?.inputs?.["host"];
  return host !== undefined && host !== engine.address.host;
}
