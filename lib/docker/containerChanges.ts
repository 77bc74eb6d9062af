/** Changes to containers that may exit by themselves at any moment, such as a crashing app or a job. */
import { retry } from "../system/poll.ts";
import { EngineError } from "./api.ts";
import type { Engine } from "./engine.ts";

/** Milliseconds. Enough for a busy engine to notice that a container has exited. */
const retryTimeout = 5000;
const retryInterval = 100;

export function setRestartPolicy(
  engine: Engine,
  container: string,
  policy: "always" | "no",
): Promise<void> {
  const body = { RestartPolicy: { Name: policy } };
  return retryWhileExiting(async () => {
    await engine.client.request({ method: "POST", path: `/containers/${container}/update`, body });
  });
}

/**
 * Until the engine has noticed that a container's process has exited, it passes changes on to the runtime, which rejects
 * them (500). The state can also change between two requests (409). The messages vary, so only the status is checked.
 */
function retryWhileExiting(change: () => Promise<void>): Promise<void> {
  return retry(change, {
    isTransient: (error) => error instanceof EngineError && [409, 500].includes(error.status ?? 0),
    timeout: retryTimeout,
    interval: retryInterval,
  });
}
