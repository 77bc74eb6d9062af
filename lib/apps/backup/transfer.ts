/** Streams the content of volumes through the docker client, which reaches any engine, also over SSH. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { requestIgnoringGone, withContainer } from "../../docker/requests.ts";
import { currentEnvironment } from "../../docker/scope.ts";
import { UserError } from "../../host/errors.ts";
import { run } from "../../host/run.ts";
import { volumesFolder } from "./archive.ts";

/** A tar archive without entries. */
const emptyArchive = "\0".repeat(1024);

/**
 * Runs `work` with a container that has the volumes where a backup has them. The container never starts, so it has an
 * empty image: a stack that is down has none.
 *
 * @param volumes their names on the engine, by their names in the backup.
 */
export async function withVolumes<T>(
  volumes: ReadonlyMap<string, string>,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const options = { env: currentEnvironment(), input: emptyArchive, timeout: 60_000 };
  const image = (await run("docker", ["import", "-"], options)).trim();
  const mounts = [...volumes].map(([name, volume]) => ({
    Type: "volume",
    Source: volume,
    Target: `/${volumesFolder}/${name}`,
  }));
  try {
    const spec = { Image: image, Cmd: ["-"], HostConfig: { NetworkMode: "none", Mounts: mounts } };
    return await withContainer(spec, work);
  } finally {
    await requestIgnoringGone({ method: "DELETE", path: `/images/${image}` });
  }
}

/** Runs `docker cp`, where `-` stands for a tar archive on the streams that `work` gets. */
export async function copy<T>(
  [from, to]: readonly [string, string],
  work: (streams: { readonly stdin: Writable; readonly stdout: Readable }) => Promise<T>,
): Promise<T> {
  const client = spawn("docker", ["cp", from, to], { env: currentEnvironment() });
  const [result, exit, stderr] = await Promise.allSettled([
    work(client).catch((error: unknown) => {
      client.kill("SIGKILL");
      client.stdout.destroy();
      throw error;
    }),
    once(client, "close"),
    text(client.stderr),
  ]);
  if (exit.status === "rejected") throw exit.reason;
  const message = stderr.status === "fulfilled" ? stderr.value.trim() : "";
  // If the client has failed by itself, `work` has seen only a broken stream.
  if (exit.value[0] !== 0 && (message !== "" || result.status === "fulfilled")) {
    throw new UserError(`docker cp has failed: ${message || "it was stopped"}`);
  }
  if (result.status === "rejected") throw result.reason;
  return result.value;
}
