/** Requests that create, run and remove Docker objects. */
import { EngineError, type EngineRequest, ignoreRemoved } from "./api.ts";
import type { Engine } from "./engine.ts";
import type { InspectedContainer } from "./found.ts";
import { inspect } from "./inventory.ts";

/** Milliseconds. Enough for an agent's container to stop. */
const slowRequestTimeout = 40_000;

export async function removeIfExists(engine: Engine, path: string): Promise<void> {
  await requestIfExists(engine, { method: "DELETE", path, timeout: 60_000 });
}

export async function inspectIfExists(
  engine: Engine,
  container: string,
): Promise<InspectedContainer | undefined> {
  return await inspect(engine, container).catch(ignoreRemoved);
}

/** Sends a request, ignoring the error if the object was removed or is being removed. */
export async function requestIgnoringGone(engine: Engine, request: EngineRequest): Promise<void> {
  await requestIfExists(engine, { ...request, timeout: slowRequestTimeout }, [404, 409]);
}

/** Like `client.request`, but returns undefined if the response has one of the `missing` status codes. */
export async function requestIfExists(
  engine: Engine,
  request: EngineRequest,
  missing = [404],
): Promise<unknown> {
  try {
    return await engine.client.request(request);
  } catch (error) {
    if (error instanceof EngineError && missing.includes(error.status ?? 0)) return undefined;
    throw error;
  }
}

/** Returns the container's ID. `spec` is the body of the engine's request. */
export async function createContainer(engine: Engine, spec: object): Promise<string> {
  // The engine may be creating a hundred members at once.
  const [path, timeout] = ["/containers/create", 120_000];
  const created = await engine.client.request({ method: "POST", path, body: spec, timeout });
  return (created as { Id: string }).Id;
}

export async function startContainer(engine: Engine, id: string): Promise<void> {
  await engine.client.request({ method: "POST", path: `/containers/${id}/start`, timeout: 60_000 });
}

/** Waits up to `timeout` milliseconds for a container to exit. */
export async function awaitExitCode(engine: Engine, id: string, timeout: number): Promise<number> {
  const path = `/containers/${id}/wait`;
  const result = await engine.client.request({ method: "POST", path, timeout });
  return (result as { StatusCode: number }).StatusCode;
}

/** @throws EngineError when the container does not exist. */
export async function stateOf(engine: Engine, container: string) {
  const { Name, State, RestartCount } = await inspect(engine, container);
  return { name: Name.replace(/^\//, ""), isRunning: State.Running, restarts: RestartCount };
}

/**
 * Stops a container with its own stop timeout. Does nothing if the container has exited or is gone.
 *
 * @param seconds the longest stop timeout that the container may have. Default: the largest `stopTimeout`.
 */
export async function stopContainer(
  engine: Engine,
  container: string,
  seconds = 86_400,
): Promise<void> {
  const timeout = (seconds + 30) * 1000;
  await requestIfExists(engine, { method: "POST", path: `/containers/${container}/stop`, timeout });
}

/** Creates a volume with these labels. An existing volume keeps its labels. */
export async function createVolume(
  engine: Engine,
  name: string,
  labels: Readonly<Record<string, string>>,
): Promise<void> {
  const body = { Name: name, Labels: labels };
  await engine.client.request({ method: "POST", path: "/volumes/create", body });
}
