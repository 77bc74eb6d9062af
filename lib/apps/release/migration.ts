/** Runs an app's command `release`, such as the migration of its database. */
import { dirname, join, relative } from "node:path/posix";
import { filesOfArchive, getFiles } from "../../docker/archive.ts";
import { type Engine, listOnEach } from "../../docker/engine.ts";
import { inspect, listOwnContainers } from "../../docker/inventory.ts";
import { containerLog, describeLogTail } from "../../docker/logs.ts";
import { isAnonymous, isScratch, isTemporary } from "../../docker/mounts.ts";
import { stopContainer } from "../../docker/requests.ts";
import { poll } from "../../system/poll.ts";
import { onOneLine, quoted, printNote } from "../../output/printable.ts";
import { groupLabel, type Labels, releaseRole, roleLabel } from "../../naming/labels.ts";
import { filesIn } from "../files.ts";
import { type InstanceState, instanceState, startAppContainer } from "../instances.ts";
import type { AppRelease, ReleaseCommand, ReleaseInput } from "./input.ts";
import {
  installStagedFiles,
  isInFolder,
  restoreReplacedFiles,
  stagedFilesOf,
} from "../volumeFiles.ts";
import { explainingWait } from "../../output/waits.ts";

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
  const ofCommand = { ...labels, [roleLabel]: releaseRole, [groupLabel]: group };
  const commands = await listOnEach(engines, (engine) => listOwnContainers(engine, ofCommand));
  for (const { id, engine } of commands.filter(({ isRunning }) => isRunning)) {
    printNote(`${setting}: the command of an interrupted \`up\` is still running; waiting for it.`);
    const ending = describeEnding(await waitForExit(engine, id, timeout, stopTimeout), timeout);
    printNote(`${setting}: that command ${ending}. It now runs again.`);
  }

  // After a failed release the container runs again, and its log still has the earlier runs.
  const since = Date.parse((await inspect(engine, container)).State.FinishedAt) + 1;
  const run = async () => {
    // The command needs the new `files` in shared volumes, but the old instances get theirs back until they are replaced.
    if (sharedVolumes.length > 0) await installStagedFiles(engine, container, labels);
    await startAppContainer(engine, container, `groups.${group}.app`);
    return await waitForExit(engine, container, timeout, stopTimeout);
  };
  const state = await explainingWait(run(), () => [[setting, "the command is running"]]).finally(
    () => restoreReplacedFiles(engine, container, labels),
  );
  if (state.isRunning || state.exitCode !== 0) {
    const log = await describeLogTail(engine, container, shownLines, since);
    throw new Error(`${setting}: the command ${describeEnding(state, timeout)}. ${log}`);
  }
  const lost = await findLostWrite(engine, container, instances[0]!.container, labels);
  if (lost !== undefined) {
    throw new Error(
      `${setting}: the command wrote ${onOneLine(lost.file)}, but each instance has a volume of its own at ${lost.folder}, ` +
        "which the command does not get. Move that folder to sharedVolumes, or run the command when an instance starts.",
    );
  }
  const log = await containerLog(engine, container, shownLines, since);
  printNote(`${setting}: the command has succeeded.${log && ` Its log ends:\n${quoted(log)}`}`);
}

/** Finds a file that the command has written where an instance has a volume of its own. No instance would see it. */
async function findLostWrite(engine: Engine, container: string, instance: string, labels: Labels) {
  const { Image, Mounts } = await inspect(engine, container);
  const shared = Mounts.filter(({ Name = "" }) => !isAnonymous(Name)).map(
    ({ Destination }) => Destination,
  );
  const { Config, Mounts: ofInstance } = await inspect(engine, instance);
  const folders = ofInstance
    .filter(
      ({ Name: name = "", Destination: path }) => !isScratch({ name, path }, Config.Labels ?? {}),
    )
    .map(({ Destination }) => Destination)
    .filter((folder) => !shared.includes(folder) && !isTemporary(folder));
  // Pulumi has written the entries of `files` into the command's container too.
  const declared = await stagedFilesOf(engine, instance);
  for (const folder of folders) {
    const inImage = await filesOfArchive(await filesIn(engine, Image, folder, labels));
    const original = new Map([
      ...inImage.map(({ path, content }) => [path, content] as const),
      ...declared.map(({ path, content }) => [relative(dirname(folder), path), content] as const),
    ]);
    const file = (await getFiles(engine, container, folder))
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
async function waitForExit(
  engine: Engine,
  container: string,
  timeout: number,
  stopTimeout: number,
) {
  const hasExited = ({ isRunning }: InstanceState) => !isRunning;
  const state = await poll(() => instanceState(engine, container), {
    until: hasExited,
    timeout: timeout * 1000,
  });
  if (state.isRunning) await stopContainer(engine, container, stopTimeout);
  return state;
}

function describeEnding({ isRunning, exitCode }: InstanceState, timeout: number): string {
  return isRunning
    ? `has not ended after ${timeout} s, which releaseTimeout allows, and was stopped`
    : `exited with code ${exitCode}`;
}
