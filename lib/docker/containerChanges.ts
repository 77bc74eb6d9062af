/** Changes to containers that may exit by themselves at any moment, such as a crashing app or a job. */
import { retry } from "../system/poll.ts";
import { EngineError } from "./api.ts";
import type { Engine } from "./engine.ts";
import { inspectIfExists } from "./requests.ts";

/**
 * Until the engine has noticed that a container's process has exited, it passes changes on to the runtime, which rejects
 * them (500). The state can also change between two requests (409). The messages vary, so only the status is checked.
 */
export async function setRestartPolicy(
  engine: Engine,
  container: string,
  policy: "always" | "no",
): Promise<void> {
  const [path, body] = [`/containers/${container}/update`, { RestartPolicy: { Name: policy } }];
  await retry(() => engine.client.request({ method: "POST", path, body }), {
    isTransient: (error) => error instanceof EngineError && [409, 500].includes(error.status ?? 0),
    // Enough for a busy engine to notice the exit.
    timeout: 5000,
    interval: 100,
  });
}

/**
 * Makes every start of a stopped container fail, by attaching it to a network that does not exist. Docker accepts that,
 * since a Swarm's network may reach an engine only later. Its error then names the network.
 */
export async function blockStart(engine: Engine, container: string, reason: string): Promise<void> {
  const [path, body] = [`/networks/${reason}/connect`, { Container: container }];
  // A container that runs or is gone gives 404.
  await engine.client.request({ method: "POST", path, body }).catch(async (error: unknown) => {
    if ((await inspectIfExists(engine, container)) !== undefined) throw error;
  });
}

/** Undoes {@link blockStart}, if the container is blocked for that reason. */
export async function allowStart(engine: Engine, container: string, reason: string): Promise<void> {
  const networks = (await inspectIfExists(engine, container))?.NetworkSettings.Networks ?? {};
  if (!(reason in networks)) return;
  const [path, body] = [`/networks/${reason}/disconnect`, { Container: container }];
  await engine.client.request({ method: "POST", path, body });
}
