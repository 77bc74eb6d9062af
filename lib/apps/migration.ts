/** Runs an app's command `release`, such as the migration of its database. */
import { containerLog } from "../docker/exec.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { stopContainer } from "../docker/requests.ts";
import { onEach, onEngine } from "../docker/scope.ts";
import { quoted, tell } from "../host/printable.ts";
import { pollUntil } from "../host/run.ts";
import { groupLabel, releaseRole, roleLabel } from "../naming/labels.ts";
import { describeLogTail } from "./health.ts";
import { type InstanceState, instanceState, startContainer } from "./instances.ts";
import type { AppRelease, ReleaseCommand, ReleaseInput } from "./releaseInput.ts";

/** How many lines of the command's output are shown. */
const shownLines = 40;

/** @throws Error with the command's output if it fails. */
export async function runMigration(
  { container, engine, timeout }: ReleaseCommand,
  { group, stopTimeout }: AppRelease,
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
      tell(`${setting}: the command of an interrupted \`up\` is still running; waiting for it.`);
      const ending = describeEnding(await waitForExit(id, timeout, stopTimeout), timeout);
      tell(`${setting}: that command ${ending}. It now runs again.`);
    }
  });
  await onEngine(engine, async () => {
    await startContainer(container, `groups.${group}.app`);
    const state = await waitForExit(container, timeout, stopTimeout);
    if (state.isRunning || state.exitCode !== 0) {
      const log = await describeLogTail(container, shownLines);
      throw new Error(`${setting}: the command ${describeEnding(state, timeout)}. ${log}`);
    }
    const log = await containerLog(container, shownLines);
    tell(`${setting}: the command has succeeded.${log && ` Its log ends:\n${quoted(log)}`}`);
  });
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
