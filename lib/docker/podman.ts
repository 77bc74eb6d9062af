/** Recognizes Podman, which has Docker's API but not its behavior; see "Supported machines" in docs/installation.md. */
import { UserError } from "../host/errors.ts";
import { run } from "../host/run.ts";
import { EngineError } from "./api.ts";
import { describeChoice, type Engine } from "./engine.ts";

const unsupported = "which is not supported; use Docker Engine or Docker Desktop.";

/**
 * An engine that does not answer passes, and is left to the caller's own requests.
 *
 * Source: `SystemPing` in https://docs.podman.io/en/latest/_static/api.html
 *
 * @throws UserError if the engine is Podman.
 */
export async function refusePodman(engine: Engine): Promise<void> {
  const headers = (await engine.client
    .request({ method: "HEAD", path: "/_ping", timeout: 6000 })
    .catch((error: unknown) => {
      if (!(error instanceof EngineError)) throw error;
      return {};
    })) as object;
  if ("libpod-api-version" in headers)
    throw new UserError(`${describeChoice(engine)}, but Podman answers there, ${unsupported}`);
}

/** @throws UserError if `docker` is the script of the package podman-docker, which usually comes without a socket. */
export async function refusePodmanClient(): Promise<void> {
  const version = await run("docker", ["--version"]).catch(() => "");
  if (version.startsWith("podman"))
    throw new UserError(`The program docker on this machine is Podman, ${unsupported}`);
}
