/** Changes to containers that may exit by themselves at any moment, such as a crashing app or a job. */
import { retry } from "../system/poll.ts";
import { EngineError } from "./api.ts";
import type { Engine } from "./engine.ts";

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
