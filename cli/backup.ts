/** `npm run backup`: writes the volumes of a group to a local file. */
import { accessSync, constants, existsSync } from "node:fs";
import { dirname } from "node:path";
import { writeBackup } from "../lib/cluster/data/backup/backup.ts";
import { rejoinMembers } from "../lib/cluster/data/backup/rejoin.ts";
import { volumesToBackUp } from "../lib/cluster/data/backup/selection.ts";
import { requireEngine } from "../lib/docker/engine.ts";
import { dataAmong } from "../lib/docker/mounts.ts";
import { ownCommand, stackOption, upCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { sizeOf } from "../lib/system/localFiles.ts";
import { print, printNote } from "../lib/output/printable.ts";
import { hostFoldersOf, sharedVolumesOf } from "../lib/settings/apps/mounts.ts";
import { appCommands } from "./commandLines/deploy.ts";
import { stackData } from "./stack/data.ts";
import { interruptible } from "../lib/system/interruptible.ts";
import { restoreSiteOf, withSettledData } from "./backup/killedRestore.ts";
import { resolveUserPath } from "./stack/arguments.ts";
import { command } from "./stack/command.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";
import { ownerOf } from "./stack/owner.ts";
import type { Stack } from "./stack/state.ts";
import { deletedVolumes } from "../lib/cluster/data/usedVolumes.ts";
import { stateResources } from "../lib/cluster/state/resources.ts";
import { readInventories } from "../lib/docker/inventory.ts";
import { groupVolumes } from "../lib/cluster/data/groupVolumes.ts";

await command(appCommands.backup, async ({ positionals: [group = "", typed = ""], ...target }) => {
  const file = resolveUserPath(typed);
  if (existsSync(file) || !canCreateIn(dirname(file))) {
    throw new UserError(
      `FILE must be a new file in a folder that exists and is writable, but is "${typed}".`,
    );
  }
  await requireEngine(target.engine);
  await requireOwnCluster(target, "Nothing was written");
  const site = restoreSiteOf(target);
  // First, since they also explain why a group has nothing to back up.
  for (const note of omissionsOf(target, group)) printNote(note);
  // An `up` would start containers that are not paused.
  return await withSettledData(target, "backup", async (claim) => {
    await refuseIncomplete(target, group);
    const { taken, leftOut } = volumesToBackUp(target.stack, group, await stackData(target, group));
    const volumes = taken.map((volume) => ({
      ...volume,
      mountedAt: volume.isMounted ? volume.path : undefined,
    }));
    for (const { name, engine } of leftOut) {
      printNote(`The backup lacks the unused volume ${name} on the engine ${engine.name!}.`);
    }
    await interruptible((signal) =>
      writeBackup({ ...site, group, volumes, claim }, file, signal).finally(() =>
        rejoinMembers(site.engines, site.owner.labels, group),
      ),
    );
    const kB = Number(sizeOf(file)) / 1024;
    const size = kB < 1024 ? `${Math.ceil(kB)} kB` : `${(kB / 1024).toFixed(1)} MB`;
    print(`Wrote ${volumes.map(({ name }) => name).join(", ")} to ${typed} (${size}).`);
    return 0;
  });
});

/** @throws UserError if a volume that the group uses has been deleted. */
async function refuseIncomplete(target: Stack, group: string): Promise<void> {
  const { stack, engines, settings, resourcePrefix } = target;
  const owner = ownerOf(target);
  const deleted = deletedVolumes(
    stateResources(target.resources),
    await readInventories(engines, owner),
  );
  const stackGroups = { labels: owner.labels, groups: settings.groups, resourcePrefix };
  const names = groupVolumes(
    stackGroups,
    [],
    deleted.map(({ name }) => ({ name, labels: owner.labels })),
  )
    .filter((volume) => volume.group === group)
    .map(({ name }) => name);
  if (names.length === 0) return;
  throw new UserError(
    `A backup of ${group} would lack ${names.join(", ")}, which somebody has deleted, so none was written. First restore an ` +
      `earlier one, or give up that data as ${upCommand(stack)} advises.`,
  );
}

function canCreateIn(folder: string): boolean {
  try {
    // With the slash, a file is an error too.
    accessSync(`${folder}/`, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Names the data that an app can write, but that is not in volumes of its group. */
function omissionsOf({ stack, settings }: Stack, group: string): string[] {
  const app = settings.groups.find(({ name }) => name === group)?.app;
  if (app === undefined) return [];
  const hostFolders = dataAmong(
    hostFoldersOf(app).map((folder) => ({ ...folder, name: folder.source })),
  );
  return [
    ...hostFolders.map(
      ({ path, name }) =>
        `A backup of ${group} lacks ${path}, which is the host folder ${name}. Copy that with the host's own tools.`,
    ),
    ...sharedVolumesOf(app).flatMap(({ path, owner }) =>
      owner === undefined
        ? []
        : `A backup of ${group} lacks ${path}, which is a volume of ${owner}. ${ownCommand("backup", `${stackOption(stack)} ${owner} FILE`)} saves that.`,
    ),
  ];
}
