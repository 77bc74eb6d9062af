/** Waits until an app's Swarm service gets requests and its previous service gets none. */
import type { View } from "../cluster/membership/views.ts";
import { type SwarmTasksInput, waitForTasks } from "../cluster/swarm/convergence.ts";
import { localViews } from "../cluster/swarm/members.ts";
import type { Engine } from "../docker/engine.ts";
import { endingOf, searchedLines, taskLog } from "../docker/logs.ts";
import {
  lastFailedTask,
  listSwarmObjects,
  readSwarm,
  scaleService,
  type SwarmTask,
} from "../docker/swarm.ts";
import { explainingWait, pollAloud } from "../output/waits.ts";
import { quoted } from "../output/printable.ts";
import { appRole, groupLabel, roleLabel } from "../naming/labels.ts";
import { awaitServers, drainServers } from "./balancer/queries.ts";
import { type AppCheck, probeApp } from "./instances.ts";
import { whyDraining } from "./release/drain.ts";
import type { AppRelease } from "./release/input.ts";

export interface ServiceTraffic
  extends SwarmTasksInput, Pick<AppRelease, "group" | "check" | "startTimeout" | "stopTimeout"> {
  /** Whether balancers send requests to the app. They then run its health check, and `check` is undefined. */
  readonly isBalanced: boolean;
}

/** Milliseconds between two health checks of an instance. */
const pollInterval = 500;

/** How many log lines of an unhealthy instance are shown. */
const logLines = 10;

/** Waits until all instances of a service are healthy, and otherwise says why not, with the end of a task's log. */
export async function findServiceFailure(
  engine: Engine,
  input: ServiceTraffic,
): Promise<string | undefined> {
  const { isBalanced, check } = input;
  const tasks = await waitForTasks(engine, input).catch((error: unknown) => error as Error);
  if (tasks instanceof Error) return tasks.message;
  if (!isBalanced && check === undefined) return undefined;
  const addresses = tasks.expected.map(({ address }) => address);
  const [failure] =
    check === undefined
      ? await askBalancers(engine, input, addresses)
      : await probeInstances(engine, input, addresses, check);
  if (failure === undefined) return undefined;
  const checked = tasks.swarm.tasks.find(
    ({ isRunning, address }) => isRunning && addresses.includes(address!),
  );
  const log = checked === undefined ? "" : await instanceLog(engine, input, checked);
  return (
    `${failure[0]} ${isBalanced ? "sends it no requests: " : ""}${failure[1]}. Fix the setting or the app, and run \`up\` again.` +
    (log === "" ? "" : ` The log of an instance ends:\n${quoted(log)}`)
  );
}

/** The end of an instance's log. If the app keeps exiting, Swarm has removed the task that was checked, so a later one is read. */
async function instanceLog(
  engine: Engine,
  input: ServiceTraffic,
  checked: SwarmTask,
): Promise<string> {
  const { tasks } = await readSwarm(engine, input);
  const failed = lastFailedTask(tasks.filter(({ service }) => service === checked.service));
  const { id } = failed ?? checked;
  return endingOf(await taskLog(engine, id, searchedLines, input.secrets ?? []), logLines);
}

/** Includes the tasks of the previous service. */
async function runningInstances(engine: Engine, input: ServiceTraffic): Promise<SwarmTask[]> {
  return (await readSwarm(engine, input)).tasks.filter(
    ({ isRunning, address, labels }) =>
      isRunning && address && labels[roleLabel] === appRole && labels[groupLabel] === input.group,
  );
}

/** @throws Error with the reason of Swarm or of a balancer, and the end of a task's log. */
export async function waitForTraffic(engine: Engine, input: ServiceTraffic): Promise<void> {
  const { group, isBalanced } = input;
  const failure = await (isBalanced ? findServiceFailure : tryService)(engine, input);
  if (failure !== undefined) {
    throw new Error(
      `groups.${group}.app: the new version does not run, and the previous one was not stopped. ${failure}`,
    );
  }
  if (!isBalanced) return;
  const current = (await waitForTasks(engine, input)).expected.map(({ address }) => address);
  const running = await runningInstances(engine, input);
  const previous = running.filter(({ address }) => !current.includes(address!));
  await drain(engine, input, previous);
}

/** Makes the balancers send no more requests to these instances. Those that are open at the deadline fail when they stop. */
async function drain(
  engine: Engine,
  { labels, group, stopTimeout }: ServiceTraffic,
  instances: readonly SwarmTask[],
): Promise<void> {
  const [view] = (await localViews(engine, labels)) as [View];
  const addresses = instances.map(({ address }) => address!);
  const drained = drainServers(engine, view, { addresses, timeout: stopTimeout });
  await explainingWait(drained, () => [[group, whyDraining]]);
}

/**
 * Waits like {@link waitForTraffic}, and then stops the previous instances. Pulumi deletes their service only if the
 * rest of the `up` succeeds, and balancers do not exclude them forever.
 */
export async function replacePreviousService(engine: Engine, input: ServiceTraffic): Promise<void> {
  await waitForTraffic(engine, input);
  for (const { id } of (await servicesOf(engine, input)).previous)
    await scaleService(engine, id, 0);
}

/** The group's services in the Swarm: the declared one with its number of replicas, and those that it replaces. */
async function servicesOf(engine: Engine, { labels, group, services }: ServiceTraffic) {
  const serviceLabels = { ...labels, [roleLabel]: appRole, [groupLabel]: group };
  const found = await listSwarmObjects(engine, "service", serviceLabels);
  const { name, replicas } = services[0]!;
  const current = found.find((service) => service.name === name);
  const previous = found.filter((service) => service !== current);
  return { current: current && { id: current.id, replicas: replicas! }, previous };
}

/**
 * Checks the instances of the declared service, and stops them if they fail while a previous version runs. All services
 * of a group share its names, so the balancers would send requests to any instance that passes their previous check.
 */
async function tryService(engine: Engine, input: ServiceTraffic): Promise<string | undefined> {
  const { current } = await servicesOf(engine, input);
  // An `up` without a refresh does not know that an earlier failure has stopped it.
  if (current) await scaleService(engine, current.id, current.replicas);
  const failure = await findServiceFailure(engine, input);
  if (failure === undefined || current === undefined) return failure;
  const running = await runningInstances(engine, input);
  if (!running.some(({ service, isWanted }) => isWanted && service !== current.id)) return failure;
  const failed = running.filter(({ service }) => service === current.id);
  // They have to stop even if no agent can reach the balancers.
  await drain(engine, input, failed).catch(() => undefined);
  await scaleService(engine, current.id, 0);
  return failure;
}

/** The balancers that send no requests to some of these addresses at the timeout, each with its reason. */
async function askBalancers(
  engine: Engine,
  { labels, group, startTimeout }: ServiceTraffic,
  addresses: readonly string[],
): Promise<Map<string, string>> {
  const [view] = (await localViews(engine, labels)) as [View];
  const asked = awaitServers(engine, view, { backend: group, addresses, timeout: startTimeout });
  return await explainingWait(asked, () => [
    [group, "not all instances pass the balancer's check"],
  ]);
}

/** The addresses of the instances that still fail their health check at the timeout, each with the failure. */
async function probeInstances(
  engine: Engine,
  { labels, group, startTimeout }: ServiceTraffic,
  addresses: readonly string[],
  check: AppCheck,
): Promise<(readonly [string, string])[]> {
  // The same `up` may be replacing the members, so each check is sent from one that runs then.
  const probe = async (address: string) => {
    const [member] = await localViews(engine, labels);
    if (member === undefined) return "cannot be checked, since no member runs on the manager";
    return await probeApp(engine, address, check, member.name);
  };
  const probes = addresses.map(async (address) => {
    const failure = await pollAloud(() => probe(address), {
      waitsFor: (failure) => (failure === undefined ? [] : [[group, `${address} ${failure}`]]),
      until: (failure) => failure === undefined,
      timeout: startTimeout * 1000,
      interval: pollInterval,
    });
    return failure === undefined ? [] : [[address, failure] as const];
  });
  return (await Promise.all(probes)).flat();
}
