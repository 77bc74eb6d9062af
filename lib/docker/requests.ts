/** Requests for Docker objects that may be gone, or may exist already. */
import { engine, EngineError, type EngineRequest } from "./api.ts";
import { inspect } from "./inventory.ts";

/** Milliseconds. Enough for an agent's container to stop. */
const slowRequestTimeout = 40_000;

export async function removeIfExists(path: string): Promise<void> {
  await requestIfExists({ method: "DELETE", path, timeout: 60_000 });
}

/** Sends a request for an object that may have been removed, or is just being removed; that is no error. */
export async function requestIgnoringGone(request: EngineRequest): Promise<void> {
  await requestIfExists({ ...request, timeout: slowRequestTimeout }, [404, 409]);
}

/** As `engine`, for an object that may not exist: undefined if the engine answers with one of these status codes. */
export async function requestIfExists(request: EngineRequest, missing = [404]): Promise<unknown> {
  try {
    return await engine(request);
  } catch (error) {
    if (error instanceof EngineError && missing.includes(error.status ?? 0)) return undefined;
    throw error;
  }
}

/**
 * Does work with a new container, which is removed afterwards with its anonymous volumes. It does not run unless the work
 * starts it: the engine gives access to the files of an image or a volume only through a container.
 *
 * @param description in the form of the engine's API.
 */
export async function withContainer<T>(
  description: object,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const path = "/containers/create";
  const { Id: id } = (await engine({ method: "POST", path, body: description })) as { Id: string };
  try {
    return await work(id);
  } finally {
    await requestIgnoringGone({ method: "DELETE", path: `/containers/${id}?force=1&v=1` });
  }
}

/** @throws EngineError when the container does not exist. */
export async function stateOf(container: string) {
  const { Name, State, RestartCount } = await inspect(container);
  return { name: Name.replace(/^\//, ""), isRunning: State.Running, restarts: RestartCount };
}

/**
 * Stops a container, unless it has ended or is gone, and gives it the time that it asks for.
 *
 * @param seconds the most that it may ask for.
 */
export async function stopContainer(container: string, seconds: number): Promise<void> {
  const timeout = (seconds + 30) * 1000;
  await requestIfExists({ method: "POST", path: `/containers/${container}/stop`, timeout });
}

/** Creates a volume with these labels. An existing one keeps its own. */
export async function createVolume(
  name: string,
  labels: Readonly<Record<string, string>>,
): Promise<void> {
  await engine({ method: "POST", path: "/volumes/create", body: { Name: name, Labels: labels } });
}
