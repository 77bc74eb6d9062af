/** A release on real Docker engines, with what comes before and after it. */
import { hasWorkload } from "../../cluster/containers/readiness.ts";
import { dataMountsOf } from "../../cluster/data/groupVolumes.ts";
import { type Engines, listOnEach } from "../../docker/engine.ts";
import { type FoundContainer, isOn } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { storedEngines } from "../../docker/storedEngines.ts";
import { printNote } from "../../output/printable.ts";
import { validateCustomLines } from "./balancing.ts";
import { addPreviousAssets } from "../files.ts";
import { balancingWithOthers } from "./otherApps.ts";
import { release } from "./release.ts";
import type { ReleaseInput } from "./input.ts";
import { historyAfter, latestRecord, type ReleaseRecord, storeRecord } from "./record.ts";
import { DockerSite } from "./dockerSite.ts";
import { earlierVersions, enginesToClear, removeOldImages, versionOf } from "../versions.ts";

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
  refuseSecondWriters(input, found);
  // Pulumi may be replacing these members meanwhile.
  const containers = found.filter((container) => !hasWorkload(container));
  const previous = await latestRecord(recorded, containers);
  const earlier = await earlierVersions(previous.versions, containers);
  await addPreviousAssets(input, earlier);

  let current = previous;
  const record = async (groups: readonly string[]) => {
    const released = apps.filter(({ group }) => groups.includes(group));
    const firstInstances = released.map((app) => ({ ...app, ...app.instances[0]! }));
    const version = await versionOf(firstInstances, earlier);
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

/** A group that has been a workload gets new members before its release, unless `--target` or `--exclude` skips them. */
function refuseSecondWriters({ apps }: ReleaseInput, found: readonly FoundContainer[]): void {
  const declared = apps.flatMap(({ instances }) => instances.map(({ container }) => container));
  const workloads = found.filter(hasWorkload);
  for (const instance of found.filter(({ id }) => declared.includes(id))) {
    const volumes = dataMountsOf(instance).map(({ name }) => name);
    const writer = workloads
      .filter(isOn(instance.engine))
      .find((member) => dataMountsOf(member).some(({ name }) => volumes.includes(name)));
    if (writer === undefined) continue;
    throw new Error(
      `No app was started, since the workload in ${writer.name} still has the data of its group. Run \`up\` for the whole stack.`,
    );
  }
}
