/** Switches all apps to their new instances at the same moment, or rolls back. */
import { type ReleaseInput, releaseInputFrom } from "../lib/apps/releaseInput.ts";
import { withReleaseLock } from "../lib/apps/releaseLock.ts";
import { readRecord } from "../lib/apps/releaseRecord.ts";
import { runRelease } from "../lib/apps/runRelease.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import type { Stored } from "../lib/docker/storedEngines.ts";
import { printNote } from "../lib/host/printable.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { interruption } from "../lib/host/worker.ts";

const signal = interruption();
signal.addEventListener("abort", () => {
  printNote(
    "Interrupted. Unless traffic has switched, the release rolls back, also if Pulumi exits.",
  );
});

const recorded = readRecord(process.env["PULUMI_COMMAND_STDOUT"]);
await runWithStdinInput((stored: Stored<ReleaseInput>) => {
  const input = releaseInputFrom(stored, clientEngine());
  return withReleaseLock(input.labels, () => runRelease(input, recorded, signal));
});
