/** Waits until an app that is a service of a Swarm gets requests, and its former service none. */
import { createHmac } from "node:crypto";
import { ask, membersSeenBy, type View } from "../cluster/membership/views.ts";
import { type SwarmTasksInput, waitForTasks } from "../cluster/swarm/convergence.ts";
import { localViews } from "../cluster/swarm/members.ts";
import { engine, query } from "../docker/api.ts";
import { execute } from "../docker/exec.ts";
import { listInSwarm, readSwarm, type SwarmTask, taskLog } from "../docker/swarm.ts";
import { quoted } from "../host/printable.ts";
import { pause } from "../host/run.ts";
import { appRole, groupLabel, roleLabel } from "../naming/labels.ts";
import { tokenPath } from "../serf/config.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import { type AppCheck, probeApp } from "./instances.ts";
import type { AppRelease } from "./releaseInput.ts";

export interface ServiceTraffic
  extends SwarmTasksInput, Pick<AppRelease, "group" | "check" | "startTimeout" | "stopTimeout"> {
  /** Whether balancers send requests to it. They then check it, and it has no `check` here. */
  readonly isBalanced: boolean;
}

/** Milliseconds between two looks at an instance. */
const pollInterval = 500;

/** How many lines of the log of an instance that does not answer are shown. */
const logLines = 10;

/** Waits until all instances of a service are healthy, and otherwise says why not, with the end of a task's log. */
export async function findServiceFailure(input: ServiceTraffic): Promise<string | undefined> {
  const { group, isBalanced, check, startTimeout } = input;
  const tasks = await waitForTasks(input).catch((error: unknown) => error as Error);
  if (tasks instanceof Error) return tasks.message;
  if (!isBalanced && check === undefined) return undefined;
  const addresses = tasks.expected.map(({ address }) => address);
  const [view] = (await localViews(input.labels)) as [View];
  const [fault] =
    check === undefined
      ? await order(view, ["await", group], addresses, startTimeout)
      : await faultsOf(addresses, check, view.name, startTimeout);
  if (fault === undefined) return undefined;
  const instance = (await runningInstances(input)).find(({ address }) =>
    addresses.includes(address!),
  );
  const log = await taskLog(instance?.id ?? "", logLines);
  return (
    `${fault[0]} ${isBalanced ? "sends it no requests: " : ""}${fault[1]}. Fix the setting or the app, and run \`up\` again.` +
    (log === "" ? "" : ` The log of an instance ends:\n${quoted(log)}`)
  );
}

/** Those of the former service as well. */
async function runningInstances(input: ServiceTraffic): Promise<SwarmTask[]> {
  return (await readSwarm(input)).tasks.filter(
    ({ isRunning, address, labels }) =>
      isRunning && address && labels[roleLabel] === appRole && labels[groupLabel] === input.group,
  );
}

/** @throws Error with the reason of Swarm or of a balancer, and the end of a task's log. */
export async function waitForTraffic(input: ServiceTraffic): Promise<void> {
  const { group, isBalanced, stopTimeout } = input;
  const failure = await findServiceFailure(input);
  if (failure !== undefined) {
    throw new Error(
      `groups.${group}.app: the new version does not run, and the previous one was not stopped. ${failure}`,
    );
  }
  if (!isBalanced) return;
  const current = (await waitForTasks(input)).expected.map(({ address }) => address);
  const addresses = (await runningInstances(input)).map(({ address }) => address!);
  const previous = addresses.filter((address) => !current.includes(address));
  const [view] = (await localViews(input.labels)) as [View];
  // Whoever has requests left at the deadline loses them when Pulumi deletes the service.
  await order(view, ["drain"], previous, stopTimeout);
}

/**
 * Waits as {@link waitForTraffic} does, and then ends the former instances. Pulumi deletes their service only if all else in
 * the `up` succeeds, and balancers do not leave them out for ever.
 */
export async function takeOver(input: ServiceTraffic): Promise<void> {
  await waitForTraffic(input);
  const current = input.services.map(({ name }) => name);
  const own = { ...input.labels, [roleLabel]: appRole, [groupLabel]: input.group };
  const services = await listInSwarm("service", own);
  for (const { id } of services.filter(({ name }) => !current.includes(name))) {
    const { Version, Spec } = (await engine({ method: "GET", path: `/services/${id}` })) as {
      readonly Version: { readonly Index: number };
      readonly Spec: object;
    };
    const wanted = { version: String(Version.Index), registryAuthFrom: "spec" };
    const body = { ...Spec, Mode: { Replicated: { Replicas: 0 } } };
    await engine({ method: "POST", path: `/services/${id}/update?${query(wanted)}`, body });
  }
}

/** What instances do instead of answering in time, by their addresses. */
async function faultsOf(
  addresses: readonly string[],
  check: AppCheck,
  from: string,
  seconds: number,
): Promise<Map<string, string>> {
  const deadline = Date.now() + seconds * 1000;
  const faults = new Map<string, string>();
  await Promise.all(
    addresses.map(async (address) => {
      for (;;) {
        const fault = await probeApp(address, check, from);
        if (fault === undefined) return;
        if (Date.now() > deadline) return faults.set(address, fault);
        await pause(pollInterval);
      }
    }),
  );
  return faults;
}

// Gives orders to the balancers of a Swarm by a query: most of their containers are on other nodes.

/** With more, a query would be longer than Serf allows. */
const mostAddresses = 32;

/** Seconds that an answer has to arrive, after the balancer's own deadline. */
const patience = 5;

/**
 * Lets all balancers that are alive do something with the servers at some addresses.
 *
 * @param view any agent of the cluster.
 * @param command `await` and the backend returns when they get requests, `drain` when they have none left.
 * @param seconds after which it returns in any case.
 * @returns what went wrong, by the balancer's name; empty if nothing did.
 */
async function order(
  view: View,
  [command, ...backend]: readonly ["await", string] | readonly ["drain"],
  addresses: readonly string[],
  seconds: number,
): Promise<Map<string, string>> {
  const members = await membersSeenBy(view);
  const balancers = members.filter(
    ({ status, tags }) => status === "alive" && tags["role"] === balancerGroup,
  );
  const faults = new Map<string, string>();
  if (balancers.length === 0) return faults;
  for (let first = 0; first < addresses.length; first += mostAddresses) {
    const some = addresses.slice(first, first + mostAddresses);
    const line = [command, "--timeout", `${seconds}s`, ...backend, ...some].join(" ");
    const payload = await signed(view.name, line);
    const missing = new Set(balancers.map(({ name }) => name));
    await ask(view, async (agent) => {
      const query = {
        name: "balancer",
        payload: Buffer.from(payload),
        tags: { role: `^${balancerGroup}$` },
        timeout: seconds + patience,
      };
      for await (const { type, from, payload } of agent.query(query)) {
        if (type !== "response") continue;
        missing.delete(from);
        const fault = Buffer.from(payload).toString();
        if (fault !== "") faults.set(from, fault);
        if (missing.size === 0) return;
      }
    });
    for (const name of missing) faults.set(name, "does not answer");
  }
  return faults;
}

/** An order as `components/apps/images/balancer/orders.go` reads it: only who can read the agents' RPC token can give one. */
async function signed(agent: string, order: string): Promise<string> {
  const token = (await execute(agent, ["cat", tokenPath])).trim();
  const text = `${Math.floor(Date.now() / 1000)} ${order}`;
  return `${createHmac("sha256", token).update(text).digest("hex")} ${text}`;
}
