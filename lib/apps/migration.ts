/** Runs an app's command `release`, such as the migration of its database. */
import { dirname, join, relative } from "node:path/posix";
import { filesOfArchive, getArchive } from "../docker/archive.ts";
import { inspect, listOwnContainers } from "../docker/inventory.ts";
import { containerLog, describeLogTail } from "../docker/logs.ts";
import { stopContainer } from "../docker/requests.ts";
import { onEach, onEngine } from "../docker/scope.ts";
import { onOneLine, quoted, printNote } from "../host/printable.ts";
import { pollUntil } from "../host/run.ts";
import { groupLabel, type Labels, releaseRole, roleLabel } from "../naming/labels.ts";
import { filesIn } from "./files.ts";
import {
  type InstanceContainer,
  type InstanceState,
  instanceState,
  isAnonymous,
  isTemporary,
  startContainer,
} from "./instances.ts";
import type { AppRelease, ReleaseCommand, ReleaseInput } from "./releaseInput.ts";
import {
  installStagedFiles,
  isInFolder,
  restoreReplacedFiles,
  stagedFilesOf,
} from "./volumeFiles.ts";

/** How many lines of the command's output are shown. */
const shownLines = 40;

/** @throws Error with the command's output if it fails. */
export async function runMigration(
  { container, engine, timeout }: ReleaseCommand,
  { group, stopTimeout, instances, sharedVolumes = [] }: AppRelease,
  { labels, engines }: ReleaseInput,
): Promise<void> {
  const setting = `groups.${group}.app.release`;
  // A command left running by a killed `up` would use the same data. Stopping it could leave a migration half done.
  await onEach(engines, async () => {
    const leftovers = (await listOwnContainers(labels)).filter(
      ({ isRunning, labels }) =>
        isRunning && labels[roleLabel] === releaseRole && labels[groupLabel] === group,
    );
    for (const { id } of leftovers) {
      printNote(
        `${setting}: the command of an interrupted \`up\` is still running; waiting for it.`,
      );
      const ending = describeEnding(await waitForExit(id, timeout, stopTimeout), timeout);
      printNote(`${setting}: that command ${ending}. It now runs again.`);
    }
  });
  await onEngine(engine, async () => {
    const [{ container: instance, member }] = instances as [InstanceContainer];
    const run = async () => {
      await startContainer(container, `groups.${group}.app`);
      return await waitForExit(container, timeout, stopTimeout);
    };
    const state = await (sharedVolumes.length > 0
      ? withStagedFiles(container, member, labels, run)
      : run());
    if (state.isRunning || state.exitCode !== 0) {
      const log = await describeLogTail(container, shownLines);
      throw new Error(`${setting}: the command ${describeEnding(state, timeout)}. ${log}`);
    }
    const lost = await findLostWrite(container, instance, labels);
    if (lost !== undefined) {
      throw new Error(
        `${setting}: the command wrote ${onOneLine(lost.file)}, but each instance has a volume of its own at ${lost.folder}, ` +
          "which the command does not get. Move that folder to sharedVolumes, or run the command when an instance starts.",
      );
    }
    const log = await containerLog(container, shownLines);
    printNote(`${setting}: the command has succeeded.${log && ` Its log ends:\n${quoted(log)}`}`);
  });
}

/** The command needs the new `files` in shared volumes, but the old instances get theirs back until they are replaced. */
async function withStagedFiles<T>(
  container: string,
  member: string,
  labels: Labels,
  work: () => Promise<T>,
): Promise<T> {
  try {
    await installStagedFiles(container);
    return await work();
  } finally {
    await restoreReplacedFiles(container, (await inspect(member)).Image, labels);
  }
}

/** Finds a file that the command has written where an instance has a volume of its own. No instance would see it. */
async function findLostWrite(container: string, instance: string, labels: Labels) {
  const { Image, Mounts } = await inspect(container);
  const shared = Mounts.filter(({ Name = "" }) => !isAnonymous(Name)).map(
    ({ Destination }) => Destination,
  );
  const folders = (await inspect(instance)).Mounts.map(({ Destination }) => Destination).filter(
    (folder) => !shared.includes(folder) && !isTemporary(folder),
  );
  // Pulumi has written the entries of `files` into the command's container too.
  const declared = await stagedFilesOf(instance);
  for (const folder of folders) {
    const inImage = await filesOfArchive(await filesIn(Image, folder, labels));
    const original = new Map([
      ...inImage.map(({ path, content }) => [path, content] as const),
      ...declared.map(({ path, content }) => [relative(dirname(folder), path), content] as const),
    ]);
    const file = (await filesOfArchive(await getArchive(container, folder)))
      // Older providers upload without a time.
      .filter(
        ({ path, content, modified }) =>
          modified?.getTime() !== 0 && !original.get(path)?.equals(content),
      )
      .map(({ path }) => join(dirname(folder), path))
      .find(
        (path) => !shared.some((other) => isInFolder(other, folder) && isInFolder(path, other)),
      );
    if (file !== undefined) return { file, folder };
  }
  return undefined;
}

/** Waits for a container to exit, or stops it after the timeout and returns its earlier state. Times are in seconds. */
async function waitForExit(container: string, timeout: number, stopTimeout: number) {
  const hasExited = ({ isRunning }: InstanceState) => !isRunning;
  const state = await pollUntil(hasExited, timeout * 1000, () => instanceState(container));
  if (state.isRunning) await stopContainer(container, stopTimeout);
  return state;
}

function describeEnding({ isRunning, exitCode }: InstanceState, timeout: number): string {
  return isRunning
    ? `has not ended after ${timeout} s, which releaseTimeout allows, and was stopped`
    : `exited with code ${exitCode}`;
}
