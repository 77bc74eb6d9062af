/** Brings stacks up, whose services are read from their Swarm first. */
import { balancerAddress } from "../../lib/apps/balancer/address.ts";
import { retryOrders } from "../../lib/apps/servers.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { chosenEngine } from "../../lib/docker/context.ts";
import { agentsThatRun } from "../../lib/docker/found.ts";
import { defaultHost, engineEnvironment, type EngineHost } from "../../lib/docker/host.ts";
import { listContainers, listNetworks } from "../../lib/docker/inventory.ts";
import { onEach } from "../../lib/docker/scope.ts";
import { listInSwarm, requireLeader } from "../../lib/docker/swarm.ts";
import { isMap, parseJson } from "../../lib/host/json.ts";
import { print } from "../../lib/host/printable.ts";
import { groupLabel, labelsOf } from "../../lib/naming/labels.ts";
import { project } from "../../lib/naming/names.ts";
import {
  commandType,
  dockerProviderType,
  networkType,
  type Outputs,
  type RecordedResource,
  secretType,
  serviceConfigType,
} from "../../lib/naming/resourceTypes.ts";
import { formatMembers } from "../../lib/serf/members.ts";
import { parseBalancer } from "../../lib/settings/apps/balancer.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { throughAgent } from "./agents.ts";
import { answersOf } from "./drift/health.ts";
import { applyPlan } from "./plan.ts";
import { begin, finish } from "./stack/recovery.ts";
import { deploy } from "./stack/stack.ts";
import { editDeployment, type Stack } from "./stack/state.ts";

/** @param plan the file of a saved plan, if only what it says may be done. */
export async function bringUp(place: Stack, plan?: string): Promise<number> {
  const { stack } = place;
  await begin(stack);
  const code = await (plan === undefined ? deployUp(place) : applyPlan(place, plan));
  if (code !== 0) return code;
  await finish(stack);
  print("");
  print(formatMembers(await throughAgent(stack, ({ rpc }) => rpc.members())));
  await finishSite(place);
  return 0;
}

/** Prints the site's address, if the stack has a balancer. Orders of certificates are repeated: the user may have fixed their cause. */
async function finishSite({ stack, settings }: Stack): Promise<void> {
  const setting = parseJson(settings.value("balancer") ?? "");
  // The `up` has validated it.
  const balancer = isMap(setting) ? parseBalancer(setting, () => undefined) : undefined;
  if (balancer === undefined) return;
  const labels = { ...labelsOf(project, stack), [groupLabel]: balancerGroup };
  const containers = (await onEach(settings.engines, () => listContainers(labels))).flat();
  if (balancer.tls?.authority)
    await answersOf(agentsThatRun(containers), ({ id }) => retryOrders(id));
  const url = balancerAddress({ balancer }, (containers[0]?.engine ?? chosenEngine())?.host)?.url;
  if (url !== undefined) print(`\nThe site is at ${url}`);
}

/**
 * Of services Pulumi reads first what the Swarm has: what was removed there would fail otherwise. Containers are observed
 * by the program, which is faster.
 */
async function deployUp(place: Stack): Promise<number> {
  const { stack, env, resources } = place;
  const reading = await readingOptions(resources);
  if (reading.length === 0) {
    if (await hasMoved(resources)) await nameEngine(place);
    return await deploy("up", stack, env);
  }
  const present = await presentIn(resources);
  if (isManagerChanged(resources)) {
    // With none of them this is another Swarm: the program says what that means, before Pulumi reads anything.
    if (present.length === 0) return await deploy("up", stack, env, ...reading);
    await nameEngine(place);
  }
  const excluded = present.flatMap(({ urn }) => ["--exclude", urn]);
  const code = await deploy("refresh", stack, env, ...excluded);
  return code === 0 ? await deploy("up", stack, env) : code;
}

/**
 * The networks, secrets and configurations of the state that the Swarm has. They are not read by Pulumi.
 *
 * Its provider takes such a resource for removed whenever it cannot read it, if only because a manager fails to answer
 * a single request. The state would lose it, and all tasks would be replaced, or the network could not be created again.
 * Source: `resourceDockerNetworkReadRefreshFunc`, `resourceDockerSecretRead` and `resourceDockerConfigRead` in
 * https://github.com/kreuzwerker/terraform-provider-docker/tree/master/internal/provider
 */
async function presentIn(resources: readonly RecordedResource[]): Promise<RecordedResource[]> {
  const found = [listNetworks(), listInSwarm("secret"), listInSwarm("configuration")];
  const ids = new Set((await Promise.all(found)).flat().map(({ id }) => id));
  const misread: readonly string[] = [networkType, secretType, serviceConfigType];
  return resources.filter(
    ({ type, id }) => id !== undefined && misread.includes(type) && ids.has(id),
  );
}

/**
 * Whether a stack's engine, or the folder with its certificates, has another address than the state says. An engine is known by
 * its networks; of several, none counts as moved.
 */
export async function hasMoved(resources: readonly RecordedResource[]): Promise<boolean> {
  const { engineHost, engineHosts, ids } = readRecordedState(resources);
  if (engineHost === undefined || engineHosts.length > 0) return false;
  const { host, certPath }: EngineHost = chosenEngine() ?? { host: defaultHost };
  if (engineHost.host === host) {
    return engineHost.certPath !== undefined && engineHost.certPath !== certPath;
  }
  const networks = await listNetworks().catch(() => []);
  return networks.some(({ id }) => ids.has(id));
}

/**
 * Lets the state name the engine that this process uses, or the manager. Pulumi reads through the recorded one, unless it runs
 * the program, and then it fails when components have changed. The commands that it deletes always use the recorded one.
 */
export async function nameEngine(place: Stack): Promise<Stack> {
  const edit = ({ resources = [] }: Partial<Stack>) => ({
    resources: resources.map(throughThisEngine),
  });
  await editDeployment(place, edit);
  return { ...place, ...edit(place) };
}

function throughThisEngine(resource: RecordedResource): RecordedResource {
  const { type, inputs, outputs } = resource;
  if (type !== dockerProviderType && type !== commandType) return resource;
  const engine: EngineHost = chosenEngine() ?? { host: defaultHost };
  const { host, certPath = "" } = engine;
  const renamed = (values: Outputs = {}): Outputs => {
    if (type === dockerProviderType) return { ...values, host, certPath };
    const environment = values["environment"] as Outputs | undefined;
    // A command without it finds the engine as this process does.
    if (environment?.["DOCKER_HOST"] === undefined) return values;
    return { ...values, environment: { ...environment, ...engineEnvironment(engine) } };
  };
  return { ...resource, inputs: renamed(inputs), outputs: renamed(outputs) };
}

/**
 * The options with which Pulumi reads a Swarm, which must have a leader: without one it would take all for removed. There are
 * none if the members are containers.
 */
export async function readingOptions(resources: readonly RecordedResource[]): Promise<string[]> {
  if (!readRecordedState(resources).hasServices) return [];
  await requireLeader();
  return ["--refresh", ...(isManagerChanged(resources) ? ["--run-program"] : [])];
}

/**
 * Whether the state names another manager than this process uses. Pulumi would read through that one, which may be
 * lost, unless the program says first which one it is.
 */
function isManagerChanged(resources: readonly RecordedResource[]): boolean {
  const provider = resources.find(({ type }) => type === dockerProviderType);
  const host = provider?.inputs?.["host"];
  return host !== undefined && host !== (chosenEngine()?.host ?? defaultHost);
}
