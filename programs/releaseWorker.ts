/** Switches all apps to their new instances at the same moment, or rolls back. */
import { type ReleaseInput, releaseInputFrom } from "../lib/apps/release/input.ts";
import { withReleaseLock } from "../lib/apps/release/lock.ts";
import { readRecord } from "../lib/apps/release/record.ts";
import { runRelease } from "../lib/apps/release/run.ts";
import type { Stored } from "../lib/docker/storedEngines.ts";
import { printNote } from "../lib/output/printable.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { interruption } from "../lib/system/worker.ts";

const signal = interruption();
signal.addEventListener("abort", () => {
  printNote(
    "Interrupted. Unless traffic has switched, the release rolls back, also if Pulumi exits.",
  );
});

const recorded = readRecord(process.env["PULUMI_COMMAND_STDOUT"]);
await runWithStdinInput((engine, stored: Stored<ReleaseInput>) => {
  const input = releaseInputFrom(stored, engine);
  return withReleaseLock(input.labels, () => runRelease(input, recorded, signal));
});
