import { engine, EngineError, pingEngine } from "../../docker/api.ts";
import { containerLog } from "../../docker/exec.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { inspect, listOwnContainers } from "../../docker/inventory.ts";
import { requestIgnoringGone, stateOf } from "../../docker/requests.ts";
import { onEngine } from "../../docker/scope.ts";
import { quoted } from "../../host/printable.ts";
import { forEachParallel, pause } from "../../host/run.ts";
import { isAgentRole, type Labels, roleLabel } from "../../naming/labels.ts";
import { leaveTime, stopGrace } from "../../serf/config.ts";

/** The signal that makes an agent leave while its container keeps running; see docker/agent. */
const leaveSignal = "SIGUSR1";

/** Up to this many containers can simply be stopped at once. */
const fewContainers = 8;

/** The first Docker version in which the containers of a network can safely end at the same moment. */
const endpointBugFixedIn = 28;

export async function agentContainers(labels: Labels): Promise<FoundContainer[]> {
  return (await listOwnContainers(labels)).filter((one) => isAgentRole(one.labels[roleLabel]));
}

/**
 * Lets the agents in containers leave the cluster, then removes the containers and their anonymous volumes.
 *
 * If there are many, all agents leave at once. With older engines the containers are then disconnected from their
 * network one by one: when many end at the same moment, such an engine can lose count of the network's endpoints, and
 * then refuses to remove the network until it is restarted (https://github.com/moby/moby/issues/42119).
 */
export async function removeContainers(containers: readonly FoundContainer[]): Promise<void> {
  const running = containers.filter(({ isRunning }) => isRunning);
  const areMany = running.length > fewContainers;
  const hasFix = areMany && Number.parseInt(await pingEngine()) >= endpointBugFixedIn;
  let previous = Promise.resolve();
  const disconnectNext = ({ id, networks = [] }: FoundContainer) =>
    (previous = previous.then(async () => {
      for (const network of networks) {
        // The host's network, for example, cannot be left; the container then leaves it when it ends.
        await disconnect(id, network).catch(() => undefined);
      }
    }));
  if (areMany) {
    await forEachParallel(running, fewContainers, ({ id }) =>
      requestIgnoringGone({ method: "POST", path: `/containers/${id}/kill?signal=${leaveSignal}` }),
    );
    await pause(leaveTime);
  }
  await forEachParallel(containers, fewContainers, async (container) => {
    if (areMany && !hasFix && container.isRunning) await disconnectNext(container);
    const path = `/containers/${container.id}`;
    await requestIgnoringGone({ method: "POST", path: `${path}/stop?t=${stopGrace}` });
    await requestIgnoringGone({ method: "DELETE", path: `${path}?force=1&v=1` });
  });
}

export async function disconnect(container: string, network: string): Promise<void> {
  const body = { Container: container, Force: true };
  await requestIgnoringGone({ method: "POST", path: `/networks/${network}/disconnect`, body });
}

/** Makes the agent in a container reload its configuration; docker/agent defines the signal. */
export async function reloadAgent(container: string): Promise<void> {
  await requestIgnoringGone({
    method: "POST",
    path: `/containers/${container}/kill?signal=SIGUSR2`,
  });
}

/** How many logs are shown at most: if many containers end, it is usually for the same reason. */
const most = 3;

/**
 * Describes containers that have ended or that the engine had to restart, with the ends of their logs.
 *
 * @param containers names or IDs. Those that do not exist, or run normally, are skipped.
 * @returns text to append to an error, each container on a new line; empty if there is none.
 */
export async function logsOfExited(containers: readonly string[]): Promise<string> {
  const texts: string[] = [];
  for (const container of containers) {
    if (texts.length === most) break;
    const state = await stateOf(container).catch((error: unknown) => {
      if (!(error instanceof EngineError)) throw error;
    });
    if (!state || (state.isRunning && state.restarts === 0)) continue;
    const { name, restarts } = state;
    const what = restarts > 0 ? `exited and was restarted ${restarts} times` : "is not running";
    const log = await containerLog(container);
    const end = log === "" ? "is empty." : `ends:\n${quoted(log)}`;
    texts.push(`\nThe container ${name} ${what}, and its log ${end}`);
  }
  return texts.join("");
}

// Containers that Docker has left behind after their host had lost its power.
//
// It starts them while it still removes the network of several engines of the former run. It does not try again, and keeps
// their addresses for them: a new container in their place could not attach to the network, but they themselves can.
// Source: https://github.com/moby/moby/issues/32607

/** Those of the containers that their engine could not start because of a network. */
export async function strandedAmong(containers: readonly FoundContainer[]) {
  const ended = containers.filter(({ state }) => state === "exited");
  return await those(ended, async (id) => (await inspect(id)).State.Error.includes("network"));
}

/** @returns those that started; the others have to be replaced. */
export async function startStranded(containers: readonly FoundContainer[]) {
  return await those(containers, async (id) => {
    try {
      await engine({ method: "POST", path: `/containers/${id}/start`, timeout: startTime });
      return true;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return false;
    }
  });
}

async function those(
  containers: readonly FoundContainer[],
  isTrue: (id: string) => Promise<boolean>,
): Promise<FoundContainer[]> {
  const are = await Promise.all(
    containers.map(({ id, engine }) => onEngine(engine, () => isTrue(id))),
  );
  return containers.filter((_, index) => are[index]);
}

/** Milliseconds. Docker itself waits 20 s for the network. */
const startTime = 40_000;

export interface ProcessLimitsInput {
  /** Their IDs on the engine. */
  readonly containers: readonly string[];
  readonly limit: number;
  /** Not used: a change makes Pulumi set the limits again. */
  readonly generation: string;
}

const atOnce = 8;

/** @throws Error with the ends of the container's log if it has ended. */
export async function limitProcesses({ containers, limit }: ProcessLimitsInput): Promise<void> {
  await forEachParallel(containers, atOnce, async (container) => {
    const path = `/containers/${container}/update`;
    try {
      await engine({ method: "POST", path, body: { PidsLimit: limit } });
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (await hasNoProcessLimits()) return;
      throw new Error(error.message + (await logsOfExited([container])), { cause: error });
    }
  });
}

/** A rootless engine may have no control groups. It ignores the other limits then, but fails on an update of this one. */
async function hasNoProcessLimits(): Promise<boolean> {
  const info = await engine({ method: "GET", path: "/info" }).catch(() => ({}));
  return (info as { readonly PidsLimit?: boolean }).PidsLimit === false;
}
