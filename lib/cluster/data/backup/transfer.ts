/** Streams the content of volumes through the docker client, which reaches any engine, also over SSH. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { type Engine, environmentFor } from "../../../docker/engine.ts";
import { withContainer, removeTemporary, type TemporarySpec } from "../../../docker/temporary.ts";
import { UserError } from "../../../system/errors.ts";
import { run } from "../../../system/run.ts";
import { copierLabel } from "../../../naming/labels.ts";
import type { Claim } from "../claim.ts";
import { volumesFolder } from "./archive.ts";
import type { ProvideImage } from "./attributes.ts";
import type { VolumePrefixes } from "./volumeNames.ts";

/** What a backup or a restore needs to reach the volumes of a stack. */
export interface VolumeAccess extends VolumePrefixes {
  readonly provideImage: ProvideImage;
  readonly claim: Claim;
}

/** A tar archive without entries. */
const emptyArchive = "\0".repeat(1024);

/** The program that copies attributes, and what it does when the container is started. */
interface Program {
  readonly image: string;
  readonly command: readonly string[];
}

/**
 * Runs `work` with a container that has the volumes where a backup has them.
 *
 * @param volumes their names on the engine, by their names in the backup.
 * @param program default: the container never starts, so it has an empty image. A stack that is down has none.
 */
export async function withVolumes<T>(
  engine: Engine,
  claim: Claim,
  volumes: ReadonlyMap<string, string>,
  work: (container: string) => Promise<T>,
  program?: Program,
): Promise<T> {
  const options = { env: environmentFor(engine), input: emptyArchive, timeout: 60_000 };
  const image = program?.image ?? (await run("docker", ["import", "-"], options)).trim();
  const mounts = [...volumes].map(([name, volume]) => ({
    Type: "volume",
    Source: volume,
    Target: `/${volumesFolder}/${name}`,
  }));
  const spec = {
    Image: image,
    ...(program && { Cmd: program.command }),
    HostConfig: { Mounts: mounts },
  };
  try {
    return await withContainer(engine, helperSpec(claim, spec), work);
  } finally {
    if (program === undefined) await removeTemporary(engine, "image", image);
  }
}

/** A container that can exist only as long as the claim does. */
export function helperSpec(
  claim: Claim,
  spec: Pick<TemporarySpec, "Image" | "HostConfig"> & Partial<TemporarySpec>,
): TemporarySpec {
  // The claim comes first, since the engine creates the volumes of the mounts in their order.
  const Mounts = [...claim.mounts, ...(spec.HostConfig?.Mounts ?? [])];
  return {
    ...spec,
    Labels: { ...spec.Labels, [copierLabel]: "true" },
    HostConfig: { ...spec.HostConfig, Mounts },
  };
}

/** Runs `docker cp`, where `-` stands for a tar archive on the streams that `work` gets. */
export async function copy<T>(
  engine: Engine,
  [from, to]: readonly [string, string],
  work: (streams: { readonly stdin: Writable; readonly stdout: Readable }) => Promise<T>,
): Promise<T> {
  const client = spawn("docker", ["cp", from, to], { env: environmentFor(engine) });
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
  const { code } = (result.status === "rejected" ? result.reason : {}) as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT")
    throw new UserError("The disk of the backup's folder is full.");
  // If the client has failed by itself, `work` has seen only a broken stream.
  if (exit.value[0] !== 0 && (message !== "" || result.status === "fulfilled")) {
    // An engine that cannot write closes the connection, and the client may notice that before it reads why.
    throw new UserError(
      from === "-" && /connection reset by peer|broken pipe|closed network connection/.test(message)
        ? "The Docker engine has ended the copy early. Its disk is probably full, or else the connection was lost."
        : `docker cp has failed: ${message || "it was stopped"}`,
    );
  }
  if (result.status === "rejected") throw result.reason;
  return result.value;
}
