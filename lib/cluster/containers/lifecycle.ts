import { ignoreEngineError } from "../../docker/api.ts";
import { type Engine, listOnEach, pingEngine } from "../../docker/engine.ts";
import { containerLog, endingOf, searchedLines } from "../../docker/logs.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { inspect, listOwnContainers } from "../../docker/inventory.ts";
import { requestIgnoringGone, startContainer, stateOf } from "../../docker/requests.ts";
import { keepsExiting } from "../../docker/restarts.ts";
import { quoted } from "../../output/printable.ts";
import { mapParallel, pause } from "../../system/run.ts";
import {
  isAgentRole,
  isAppRole,
  type Labels,
  roleLabel,
  workloadLabel,
} from "../../naming/labels.ts";
import { leaveTime, stopGrace, type StopMode } from "../../serf/stop.ts";
import { stopAndReportKill } from "./kills.ts";

/**
 * The signals that make an agent leave while its container keeps running, and reload its configuration. A workload has its
 * own use for the usual ones; see docker/member/internal/container/workload.go.
 */
const signals = {
  agent: { leave: "SIGUSR1", reload: "SIGUSR2" },
  workload: { leave: "61", reload: "62" },
};

type Member = Pick<FoundContainer, "id" | "labels" | "engine">;

async function signalAgent(
  { id, labels, engine }: Member,
  purpose: "leave" | "reload",
): Promise<void> {
  const signal = signals[workloadLabel in labels ? "workload" : "agent"][purpose];
  await requestIgnoringGone(engine, {
    method: "POST",
    path: `/containers/${id}/kill?signal=${signal}`,
  });
}

/** Up to this many containers can simply be stopped at once. */
const fewContainers = 8;

/** The first Docker version in which the containers of a network can safely stop at the same moment. */
const endpointBugFixedIn = 28;

export async function agentContainers(engine: Engine, labels: Labels): Promise<FoundContainer[]> {
  return (await listOwnContainers(engine, labels)).filter((container) =>
    isAgentRole(container.labels[roleLabel]),
  );
}

export function agentContainersOn(
  engines: readonly Engine[],
  labels: Labels,
): Promise<FoundContainer[]> {
  return listOnEach(engines, (engine) => agentContainers(engine, labels));
}

/**
 * Removes containers and their anonymous volumes. By default they are stopped first, so their agents leave the cluster.
 * Apps and jobs always stop before the rest, with their own stop signal and timeout, while their proxies still run.
 *
 * If there are many, all agents leave at once. With older engines the containers are then disconnected from their
 * network one by one: when many stop at the same moment, such an engine can lose count of the network's endpoints, and
 * then refuses to remove the network until it is restarted (https://github.com/moby/moby/issues/42119).
 */
export async function removeContainers(
  engine: Engine,
  containers: readonly FoundContainer[],
  mode: StopMode = "leave",
): Promise<void> {
  const apps = containers.filter(({ labels }) => isAppRole(labels[roleLabel]));
  await mapParallel(apps, fewContainers, (app) => stopAndReportKill(app));
  const running = containers.filter((found) => found.isRunning && !apps.includes(found));
  const areMany = running.length > fewContainers;
  const hasEndpointFix = areMany && Number.parseInt(await pingEngine(engine)) >= endpointBugFixedIn;
  let disconnectQueue = Promise.resolve();
  const disconnectNext = ({ id, networks = [] }: FoundContainer) =>
    (disconnectQueue = disconnectQueue.then(async () => {
      for (const network of networks) {
        // Some networks, such as the host network, cannot be disconnected; the container leaves them when it stops.
        await disconnect(engine, id, network).catch(() => undefined);
      }
    }));
  if (areMany && mode === "leave") {
    await mapParallel(running, fewContainers, (container) => signalAgent(container, "leave"));
    await pause(leaveTime);
  }
  await mapParallel(containers, fewContainers, async (container) => {
    if (areMany && !hasEndpointFix && running.includes(container)) await disconnectNext(container);
    const path = `/containers/${container.id}?force=1&v=1`;
    if (mode === "leave") await stopMember(container);
    await requestIgnoringGone(engine, { method: "DELETE", path });
  });
}

async function stopMember(member: FoundContainer): Promise<void> {
  const { id, labels, engine } = member;
  const path = `/containers/${id}/stop?t=${stopGrace}`;
  if (workloadLabel in labels) await stopAndReportKill(member);
  else await requestIgnoringGone(engine, { method: "POST", path });
}

export async function disconnect(
  engine: Engine,
  container: string,
  network: string,
): Promise<void> {
  const body = { Container: container, Force: true };
  await requestIgnoringGone(engine, {
    method: "POST",
    path: `/networks/${network}/disconnect`,
    body,
  });
}

/** Makes the agent in a container reload its configuration. */
export function reloadAgent(container: Member): Promise<void> {
  return signalAgent(container, "reload");
}

/** Precedes the agent's lines in a log that it shares with a workload; see docker/member/internal/logs. */
const agentLogPrefix = "serf | ";

/** What an agent logs when a client hangs up, or a member probes it; see docker/member/internal/gossip/probe.go. */
const routineErrors = /agent\.ipc: |remote state is not encrypted|invalid msgType \(255\)/;

/**
 * The last lines of a member's log. Of an agent beside a workload only errors count, since it has the last word. Times are as
 * for {@link containerLog}.
 */
export async function memberLog(
  engine: Engine,
  container: string,
  until = 0,
  since = 0,
): Promise<string> {
  const lines = (await containerLog(engine, container, searchedLines, since, until)).split("\n");
  const isRelevant = (line: string) =>
    !line.startsWith(agentLogPrefix) ||
    (/\[ERR|==> (Error|Failed|Invalid)/.test(line) && !routineErrors.test(line));
  return endingOf(lines.filter(isRelevant).join("\n"), 12);
}

/** The maximum number of logs shown: when many containers exit, the reason is usually the same. */
const maxLogs = 3;

/**
 * Describes containers that have exited or that the engine had to restart, with the tails of their logs.
 *
 * @param containers names or IDs. Missing and normally running containers are skipped.
 * @returns a string to append to an error message, one container per line; empty if there are none.
 */
export async function logsOfExited(engine: Engine, containers: readonly string[]): Promise<string> {
  const descriptions: string[] = [];
  for (const container of containers) {
    if (descriptions.length === maxLogs) break;
    const state = await stateOf(engine, container).catch(ignoreEngineError);
    if (!state || (state.isRunning && state.restarts === 0)) continue;
    const { name, restarts } = state;
    const status = restarts > 0 ? `exited and was restarted ${restarts} times` : "is not running";
    const log = await memberLog(engine, container);
    const logTail = log === "" ? "is empty." : `ends:\n${quoted(log)}`;
    descriptions.push(`\nThe container ${name} ${status}, and its log ${logTail}`);
  }
  return descriptions.join("");
}

/** Ends a wait for the cluster early, with the seed's log. */
export async function failIfSeedKeepsExiting(engine: Engine, labels: Labels): Promise<void> {
  const containers = await listOwnContainers(engine, labels).catch(ignoreEngineError);
  const seed = containers?.find((found) => found.labels[roleLabel] === "seed");
  if (seed?.state !== "restarting") return;
  const state = await stateOf(engine, seed.id).catch(ignoreEngineError);
  if (state && keepsExiting(state.restarts))
    throw new Error(`The cluster cannot form.${await logsOfExited(engine, [seed.id])}`);
}

// Containers that Docker failed to start after their host lost power.
//
// Docker starts them while it is still removing the multi-host network of the previous run. Docker does not retry, and
// keeps their addresses reserved: a replacement could not attach to the network, but the original container can.
// Source: https://github.com/moby/moby/issues/32607

/** The containers that their engine could not start because of a network error. */
export async function findUnstarted(containers: readonly FoundContainer[]) {
  const exited = containers.filter(({ state }) => state === "exited");
  const details = await Promise.all(exited.map(({ id, engine }) => inspect(engine, id)));
  return exited.filter((_, index) => details[index]!.State.Error.includes("network"));
}

/** @returns the containers that started; the others must be replaced. */
export async function retryUnstarted(containers: readonly FoundContainer[]) {
  const starts = containers.map((container) =>
    startContainer(container.engine, container.id).then(() => container, ignoreEngineError),
  );
  return (await Promise.all(starts)).filter((container) => container !== undefined);
}
