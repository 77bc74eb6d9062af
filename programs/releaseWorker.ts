/** Switches all apps to their new instances at the same moment, or leaves everything as it is. */
import { addFormerAssets } from "../lib/apps/files.ts";
import { release } from "../lib/apps/release.ts";
import { withReleaseLock } from "../lib/apps/releaseLock.ts";
import { checkLines, checksOf, type ReleaseInput, siteOf } from "../lib/apps/site.ts";
import { formerEngines, readRecord, recordVersions } from "../lib/apps/versions.ts";
import { tell } from "../lib/host/printable.ts";
import { answerInput } from "../lib/host/program.ts";
import { interruption } from "../lib/host/worker.ts";

const signal = interruption();
signal.addEventListener("abort", () => {
  tell("Interrupted. Unless traffic has switched, the release rolls back, also if Pulumi exits.");
});

await answerInput((input: ReleaseInput) =>
  withReleaseLock(input.labels, async () => {
    const { checks, versions, engines } = readRecord(process.env["PULUMI_COMMAND_STDOUT"]);
    await checkLines(input.balancing);
    const { earlier, record } = await recordVersions(input, versions);
    await addFormerAssets(input, earlier);
    const allEngines = [...input.engines, ...(await formerEngines(input, engines))];
    await release(input.apps, siteOf({ ...input, engines: allEngines }, checks), signal);
    if (signal.aborted) {
      throw new Error(
        "The release was complete before it could be rolled back, and the new version is serving. Run `up` again to " +
          "record it and to remove the previous containers.",
      );
    }
    return { checks: checksOf(input), versions: await record(), engines: input.engines };
  }),
);
