/** Recognizes engines that have Docker's API, but cannot run the members; see docs/reference/limits.md#docker-engines. */
import { UserError } from "../system/errors.ts";
import { run } from "../system/run.ts";
import { ignoreEngineError } from "./api.ts";
import { describeChoice, type Engine } from "./engine.ts";
import { engineInfo } from "./engineInfo.ts";

const unsupported = "which is not supported; use Docker Engine or Docker Desktop.";

/** For an engine that answers. Source for the snap: https://bugs.launchpad.net/snapd/+bug/1908448 */
export async function refuseUnsupported(engine: Engine): Promise<void> {
  await refusePodman(engine);
  const info = await engineInfo(engine).catch(() => undefined);
  if (!info?.isConfinedSnap) return;
  throw new UserError(
    `${describeChoice(engine)}, but Docker from Ubuntu's snap answers there, which cannot start containers with ` +
      "no-new-privileges; install the package docker.io or docker-ce instead.",
  );
}

/**
 * An engine that does not answer passes, and is left to the caller's own requests.
 *
 * Source: `SystemPing` in https://docs.podman.io/en/latest/_static/api.html
 *
 * @throws UserError if the engine is Podman.
 */
export async function refusePodman(engine: Engine): Promise<void> {
  const ping = engine.client.request({ method: "HEAD", path: "/_ping", timeout: 6000 });
  const headers = (await ping.catch(ignoreEngineError)) as object | undefined;
  if (headers && "libpod-api-version" in headers)
    throw new UserError(`${describeChoice(engine)}, but Podman answers there, ${unsupported}`);
}

/** @throws UserError if `docker` is the script of the package podman-docker, which usually comes without a socket. */
export async function refusePodmanClient(): Promise<void> {
  const version = await run("docker", ["--version"]).catch(() => "");
  if (version.startsWith("podman"))
    throw new UserError(`The program docker on this machine is Podman, ${unsupported}`);
}
