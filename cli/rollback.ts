/** `npm run rollback`: restores the previous images of the apps. */
import { recordedApps } from "../lib/apps/recorded.ts";
import { awaitRunningRelease } from "../lib/apps/releaseLock.ts";
import { latestRecord } from "../lib/apps/releaseRecord.ts";
import {
  previousVersion,
  reconfiguredGroups,
  rollbackVariable,
  type Version,
} from "../lib/apps/versions.ts";
import { readRecordedState } from "../lib/cluster/state/recorded.ts";
import type { FoundContainer } from "../lib/docker/found.ts";
import { findImage } from "../lib/docker/images/pull.ts";
import { listOwnContainers } from "../lib/docker/inventory.ts";
import { onEach, onEngine } from "../lib/docker/scope.ts";
import { UserError } from "../lib/host/errors.ts";
import { print } from "../lib/host/printable.ts";
import { formatTable } from "../lib/host/table.ts";
import { groupLabel } from "../lib/naming/labels.ts";
import { command } from "./support/stack/arguments.ts";
import { confirmDefaultStack } from "./support/stack/question.ts";
import { recover } from "./support/stack/recovery.ts";
import { ownerOf } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";

const commandLine = {
  command: "npm run rollback",
  purpose:
    "Gives the apps the images that they had before the last release which changed one. All else is as configured now. " +
    "Another rollback takes it back.",
  options: { older: { help: "goes back although the last release has changed only settings" } },
  state: "usable",
  bringsUp: true,
} as const;

await command(commandLine, async ({ isNamed, options, ...commandStackVariable }) => {
  const { stack } = commandStackVariable;
  const { hasServices, resources } = readRecordedState(commandStackVariable.resources);
  const { releaseRecord } = recordedApps(resources);
  if (hasServices) {
    throw new UserError(
      `Stack ${stack} has swarm: services, where each app is released by itself, so there is no previous version of all. Set ` +
        "the previous image, or restore the folder, and run `npm start`.",
    );
  }
  const target = await commandStackVariable.withTools();
  const { labels } = ownerOf(target);
  await awaitRunningRelease(labels);
  const containers = (
    await onEach(target.settings.engines, () => listOwnContainers(labels))
  ).flat();
  const { versions } = await latestRecord(releaseRecord, containers);
  const previous = previousVersion(versions);
  if (previous === undefined) {
    throw new UserError(
      `Stack ${stack} has no previous version: no release has changed an image of its apps yet.`,
    );
  }
  const current = versions[0]!;
  const reconfigured = reconfiguredGroups(current, containers);
  if (reconfigured.length > 0 && !options.older) {
    throw new UserError(
      `The settings of ${reconfigured.join(", ")} have changed since the last release that changed an image, and a rollback ` +
        "restores only images. Restore the settings, and run `npm start`. To go back to the older images with the present " +
        "settings, add --older.",
    );
  }
  await refuseMissingImages(current, previous, containers);
  print(`Stack ${stack} rolls back to the previous version of its apps:\n`);
  print(formatTable([["APP", "NOW", "PREVIOUS"], ...imageChangeRows(current, previous)]));
  print("\nAll other settings stay as they are configured now.\n");
  const isConfirmed =
    isNamed ||
    (await confirmDefaultStack(
      commandStackVariable,
      "Change",
      "npm run rollback",
      "Nothing was changed.",
    ));
  if (!isConfirmed) return 1;
  await recover(target);
  const code = await bringUp({ ...target, env: { ...target.env, [rollbackVariable]: "yes" } });
  if (code !== 0) return code;
  print(
    "\nThe configuration still names the newer version, and the next `npm start` brings it back. To stay with this one, set " +
      "the previous image, or restore the folder from which it was built.",
  );
  return 0;
});

/** An image that was built on the Docker engine cannot be pulled again from a registry. */
async function refuseMissingImages(
  current: Version,
  previous: Version,
  containers: readonly FoundContainer[],
): Promise<void> {
  for (const [group, { name, reference }] of Object.entries(previous)) {
    const isRestored = (current[group]?.reference ?? reference) !== reference;
    if (!isRestored || !reference.startsWith("sha256:")) continue;
    const instance = containers.find(({ labels }) => labels[groupLabel] === group);
    if ((await onEngine(instance?.engine, () => findImage(reference))) !== undefined) continue;
    throw new UserError(
      `The previous image of ${group}, ${name}, has been removed from the engine, for example by \`docker image prune\`. Restore ` +
        "the folder from which it was built, and run `npm start`.",
    );
  }
}

/** One row per app whose image changes, with the image names, or the references if a tag has moved. */
function imageChangeRows(current: Version, previous: Version): string[][] {
  return Object.entries(previous).flatMap(([group, to]) => {
    const from = current[group];
    if (from === undefined || from.reference === to.reference) return [];
    const hasTagMoved = from.name === to.name;
    return [[group, ...[from, to].map(({ name, reference }) => (hasTagMoved ? reference : name))]];
  });
}
