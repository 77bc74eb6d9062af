/**
 * Up to state format 8, a container may have an anonymous volume for each VOLUME of its image, which Docker deletes with the
 * container. That data is copied into named volumes first.
 */
import { resolve } from "node:path/posix";
import { EngineError } from "../docker/api.ts";
import type { FoundContainer } from "../docker/found.ts";
import { findContainers, inspect } from "../docker/inventory.ts";
import { isAnonymous, type Mount, isScratch } from "../docker/mounts.ts";
import { requestIgnoringGone, startContainer, stopContainer } from "../docker/requests.ts";
import { runContainer, temporaryRole } from "../docker/temporary.ts";
import { UserError } from "../system/errors.ts";
import { onOneLine, quoted } from "../output/printable.ts";
import { type Labels, roleLabel } from "../naming/labels.ts";
import type { Program } from "../settings/program/program.ts";
import { scratchFolders } from "../settings/program/volumes.ts";

/** The anonymous volumes of a container whose data has to last. */
export function anonymousVolumesOf({
  labels,
  volumes = {},
}: Pick<FoundContainer, "labels" | "volumes">): Mount[] {
  return Object.entries(volumes)
    .map(([path, name]) => ({ path, name }))
    .filter((mount) => isAnonymous(mount.name) && !isScratch(mount, labels));
}

/** The state does not list those volumes, so this goes by the folders of the image. */
export function hasAnonymousData(program: Program, folders: readonly string[] = []): boolean {
  return folders.some((folder) => !scratchFolders(program).includes(resolve(folder)));
}

export interface VolumeCopy extends Mount {
  /** The name of an existing volume. */
  readonly target: string;
}

const occupiedCode = 17;

/**
 * A mark in the source says that the target was empty, so whatever is there later is from an earlier attempt. It goes with
 * the source, so no attempt can overwrite what a new container has written.
 */
const scripts = {
  reserve: `for tool in cp ls rm sync; do command -v $tool > /dev/null; done
    [ -e "/from/$0" ] || [ -z "$(ls -A /to)" ] || exit ${occupiedCode}; : > "/from/$0"`,
  copy: `rm -rf /to/* /to/.[!.]* /to/..?*; cp -a /from/. /to; rm "/to/$0"; sync`,
};

/** Milliseconds. */
const copyTimeout = 86_400_000;

/**
 * Stops a container, and copies its volumes. This can be repeated for as long as the container exists. After a failure,
 * the container runs as before.
 *
 * @param toolImage copies if the container's own image cannot. That is tried first: BusyBox's `cp` drops ACLs and holes.
 */
export async function copyAnonymousVolumes(
  container: FoundContainer,
  copies: readonly VolumeCopy[],
  labels: Labels,
  toolImage: string | undefined,
): Promise<void> {
  const { engine, id, isRunning } = container;
  const images = [(await inspect(engine, id)).Image, toolImage].filter(
    (name) => name !== undefined,
  );
  const reserved = [];
  for (const copy of copies) {
    const job = { container, copy, labels };
    await removeAbandonedCopiers(job);
    reserved.push({ job, image: await reserve(job, images) });
  }
  await stopContainer(engine, id);
  try {
    for (const { job, image } of reserved) {
      const { code, log } = await runScript(job, image, scripts.copy);
      if (code !== 0) throw failure(job, `The copy has failed:\n${quoted(log)}\n`);
    }
  } catch (error) {
    if (isRunning) await startContainer(engine, id);
    throw error;
  }
}

interface Job {
  readonly container: FoundContainer;
  readonly copy: VolumeCopy;
  readonly labels: Labels;
}

/** The copy of a run that was killed keeps running. */
async function removeAbandonedCopiers({ container: { engine }, copy }: Job): Promise<void> {
  for (const { id, labels } of await findContainers(engine, { volume: [copy.name] }))
    if (labels[roleLabel] === temporaryRole)
      await requestIgnoringGone(engine, {
        method: "DELETE",
        path: `/containers/${id}?force=1&v=1`,
      });
}

/** @returns the first image that has the tools. */
async function reserve(job: Job, images: readonly string[]): Promise<string> {
  let reason = "";
  for (const image of images) {
    const { code, log } = await runScript(job, image, scripts.reserve).catch((error: unknown) => {
      // The engine refuses to start a program that the image lacks.
      if (!(error instanceof EngineError)) throw error;
      return { code: undefined, log: error.reason };
    });
    if (code === 0) return image;
    if (code === occupiedCode)
      throw failure(job, "That volume has other data already; empty it to take this data along. ");
    reason = log;
  }
  throw failure(job, `Neither its image nor runtimeImage can run sh and cp:\n${quoted(reason)}\n`);
}

function runScript({ container: { engine }, copy, labels }: Job, image: string, script: string) {
  const spec = {
    Image: image,
    Entrypoint: ["/bin/sh", "-ec", script, `.serf-copy.${copy.target}`],
    User: "0",
    Labels: labels,
    // Docker would fill an empty volume from the image.
    HostConfig: { Binds: [`${copy.name}:/from:nocopy`, `${copy.target}:/to:nocopy`] },
  };
  return runContainer(engine, spec, { timeout: copyTimeout });
}

function failure({ container: { name }, copy }: Job, reason: string): UserError {
  return new UserError(
    `${name} stays, since its data in ${onOneLine(copy.path)} could not be copied to the volume ${copy.target}. ${reason}` +
      `To give that data up, run \`docker rm --force --volumes ${name}\`.`,
  );
}
