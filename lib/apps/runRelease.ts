/** A release on real Docker engines, with what comes before and after it. */
import { hasWorkload } from "../cluster/containers/readiness.ts";
import { type Engines, listOnEach } from "../docker/engine.ts";
import { listOwnContainers } from "../docker/inventory.ts";
import { storedEngines } from "../docker/storedEngines.ts";
import { printNote } from "../host/printable.ts";
import { validateCustomLines } from "./balancing.ts";
import { addPreviousAssets } from "./files.ts";
import { balancingWithOthers } from "./otherApps.ts";
import { release } from "./release.ts";
import type { ReleaseInput } from "./releaseInput.ts";
import { historyAfter, latestRecord, type ReleaseRecord, storeRecord } from "./releaseRecord.ts";
import { DockerSite } from "./site.ts";
import { declaredVersion, earlierVersions, enginesToClear, removeOldImages } from "./versions.ts";

/**
 * @param recorded what the last release has left in Pulumi's state.
 * @param signal as for {@link release}.
 */
export async function runRelease(
  input: ReleaseInput,
  recorded: ReleaseRecord,
  signal: AbortSignal,
): Promise<ReleaseRecord> {
  const { labels, apps } = input;
  await validateCustomLines(input.balancing);
  const engines: Engines = [...input.engines, ...(await enginesToClear(input, recorded.engines))];
  const found = await listOnEach(engines, (engine) => listOwnContainers(engine, labels));
  // Pulumi may be replacing these members meanwhile.
  const containers = found.filter((container) => !hasWorkload(container));
  const previous = await latestRecord(recorded, containers);
  const earlier = await earlierVersions(previous.versions, containers);
  await addPreviousAssets(input, earlier);

  let current = previous;
  const record = async (groups: readonly string[]) => {
    const released = apps.filter(({ group }) => groups.includes(group));
    const version = await declaredVersion(released, earlier);
    current = {
      serial: (current.serial ?? 0) + 1,
      ...historyAfter(released, version, input, { ...previous, versions: earlier }),
      engines: storedEngines(input.engines),
      unrecorded: input.unrecorded,
    };
    await storeRecord(current, containers, labels);
  };
  const balancing = await balancingWithOthers(input, containers, previous.checks);
  const site = new DockerSite({
    input: { ...input, engines, balancing },
    containers,
    passedChecks: previous.checks,
    record,
  });
  await release(apps, site, signal);
  if (signal.aborted) {
    throw new Error(
      "The release was complete before it could be rolled back, and the new version is serving. Run `up` again to " +
        "record it and to remove the previous containers.",
    );
  }
  await removeOldImages(input, current.versions, earlier).catch((error: unknown) => {
    printNote(
      "The release succeeded, but tagging images for rollbacks or removing old ones failed. The next release tries " +
        `again: ${(error as Error).message}`,
    );
  });
  return current;
}
