/** `npm run rollback`: gives the apps the images of their former version. */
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
import { isDefaultMeant } from "./support/stack/question.ts";
import { recover } from "./support/stack/recovery.ts";
import { ownerOf } from "./support/stack/state.ts";
import { bringUp } from "./support/up.ts";

const line = {
  command: "npm run rollback",
  purpose:
    "Gives the apps the images that they had before the last release which changed one. All else is as configured now. " +
    "Another rollback takes it back.",
  options: { older: { help: "goes back although the last release has changed only settings" } },
  state: "usable",
  bringsUp: true,
} as const;

await command(line, async ({ isNamed, options, ...given }) => {
  const { stack } = given;
  const { hasServices, resources } = readRecordedState(given.resources);
  const { releaseRecord } = recordedApps(resources);
  if (hasServices) {
    throw new UserError(
      `Stack ${stack} has swarm: services, where each app is released by itself, so there is no previous version of all. Set ` +
        "the previous image, or restore the folder, and run `npm start`.",
    );
  }
  const place = await given.withTools();
  const { labels } = ownerOf(place);
  await awaitRunningRelease(labels);
  const containers = (await onEach(place.settings.engines, () => listOwnContainers(labels))).flat();
  const { versions } = await latestRecord(releaseRecord, containers);
  const former = previousVersion(versions);
  if (former === undefined) {
    throw new UserError(
      `Stack ${stack} has no previous version: no release has changed an image of its apps yet.`,
    );
  }
  const now = versions[0]!;
  const reconfigured = reconfiguredGroups(now, containers);
  if (reconfigured.length > 0 && !options.older) {
    throw new UserError(
      `The settings of ${reconfigured.join(", ")} have changed since the last release that changed an image, and a rollback ` +
        "restores only images. Restore the settings, and run `npm start`. To go back to the older images with the present " +
        "settings, add --older.",
    );
  }
  await refuseMissingImages(now, former, containers);
  print(`Stack ${stack} rolls back to the previous version of its apps:\n`);
  print(formatTable([["APP", "NOW", "FORMER"], ...changes(now, former)]));
  print("\nAll other settings stay as they are configured now.\n");
  const isMeant =
    isNamed || (await isDefaultMeant(given, "Change", "npm run rollback", "Nothing was changed."));
  if (!isMeant) return 1;
  await recover(place);
  const code = await bringUp({ ...place, env: { ...place.env, [rollbackVariable]: "yes" } });
  if (code !== 0) return code;
  print(
    "\nThe configuration still names the newer version, and the next `npm start` brings it back. To stay with this one, set " +
      "the previous image, or restore the folder from which it was built.",
  );
  return 0;
});

/** An image that was built on the engine has no registry from which it could come back. */
async function refuseMissingImages(
  now: Version,
  former: Version,
  containers: readonly FoundContainer[],
): Promise<void> {
  for (const [group, { name, reference }] of Object.entries(former)) {
    const isRestored = (now[group]?.reference ?? reference) !== reference;
    if (!isRestored || !reference.startsWith("sha256:")) continue;
    const instance = containers.find(({ labels }) => labels[groupLabel] === group);
    if ((await onEngine(instance?.engine, () => findImage(reference))) !== undefined) continue;
    throw new UserError(
      `The previous image of ${group}, ${name}, has been removed from the engine, for example by \`docker image prune\`. Restore ` +
        "the folder from which it was built, and run `npm start`.",
    );
  }
}

/** The apps whose images change, each with its names, or with what tells the images apart if a tag has moved. */
function changes(now: Version, former: Version): string[][] {
  return Object.entries(former).flatMap(([group, to]) => {
    const from = now[group];
    if (from === undefined || from.reference === to.reference) return [];
    const isMoved = from.name === to.name;
    return [[group, ...[from, to].map(({ name, reference }) => (isMoved ? reference : name))]];
  });
}
