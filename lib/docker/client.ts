/** Checks which installed docker clients are compatible with an engine. */
import { CommandError, run } from "../system/run.ts";
import { findExecutables } from "../system/searchPath.ts";
import { buildEnvironmentFor, type Engine, runDocker } from "./engine.ts";

/** The API version 1.N that the clients 29.0 to 29.2 need. Older and newer ones work with Docker 20.10. */
const commonApi = 44;

/** The engine's error for a client, or buildx, whose API version is too new. */
const tooNew = /client version \S+ is too new\. Maximum supported API version is ([\d.]+\d)/;

/** Why the docker client cannot use the engine, although this project's own requests succeed. */
export async function clientError(engine: Engine): Promise<string | undefined> {
  if ((await engine.client.apiVersion()) >= commonApi) return undefined;
  try {
    await runDocker(engine, ["version", "--format", "{{.Client.Version}}"], 30_000);
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const [, supported] = tooNew.exec(error.stderr) ?? [];
    return (
      supported &&
      `the docker client is ${error.stdout.trim()}, which cannot use this engine's API ${supported}; install the client 29.3 ` +
        "or newer, or Docker Engine 25 or newer"
    );
  }
}

/**
 * The first docker client on the `PATH` that can build with BuildKit on this engine. Clients before version 23 have
 * built-in support; later clients need the buildx plugin.
 */
export async function buildKitClient(engine: Engine): Promise<string | undefined> {
  const [, ...others] = findExecutables("docker");
  for (const client of ["docker", ...others]) {
    if (await hasBuildKit(engine, client).catch(() => false)) return client;
  }
  return undefined;
}

async function hasBuildKit(engine: Engine, client: string): Promise<boolean> {
  const runClient = (...args: string[]) =>
    run(client, args, { env: buildEnvironmentFor(engine), timeout: 30_000 });
  if (parseInt(await runClient("version", "--format", "{{.Client.Version}}")) < 23) return true;
  if ((await engine.client.apiVersion()) >= commonApi)
    return (await runClient("buildx", "version")) !== "";
  // buildx 0.31 and 0.32 refuse an older engine, too.
  return !tooNew.test(await runClient("buildx", "inspect", "default"));
}
