/** `npm run backup`: writes the volumes of a group to a local file. */
import { accessSync, constants, existsSync } from "node:fs";
import { dirname } from "node:path";
import { writeBackup } from "../lib/cluster/data/backup/backup.ts";
import { rejoinMembers } from "../lib/cluster/data/backup/rejoin.ts";
import { volumesToBackUp } from "../lib/cluster/data/backup/selection.ts";
import { requireEngine } from "../lib/docker/engine.ts";
import { dataAmong } from "../lib/docker/mounts.ts";
import { ownCommand, stackOption } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { sizeOf } from "../lib/system/localFiles.ts";
import { print, printNote } from "../lib/output/printable.ts";
import { hostFoldersOf, sharedVolumesOf } from "../lib/settings/apps/mounts.ts";
import { appCommands } from "./commandLines/deploy.ts";
import { stackData } from "./stack/data.ts";
import { interruptible } from "../lib/system/interruptible.ts";
import { restoreSiteOf, withSettledData } from "./backup/killedRestore.ts";
import { command, resolveUserPath } from "./stack/arguments.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";
import type { Stack } from "./stack/state.ts";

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
    const { taken: volumes, leftOut } = volumesToBackUp(
      target.stack,
      group,
      await stackData(target, group),
    );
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
