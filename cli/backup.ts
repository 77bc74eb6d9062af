/** `npm run backup`: writes the volumes of an app to a local file. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { isVolumeOf } from "../lib/apps/backup/archive.ts";
import { type BackupSource, writeBackup } from "../lib/apps/backup/backup.ts";
import { isAnonymous, isTemporary } from "../lib/apps/instances.ts";
import { withReleaseLock } from "../lib/apps/releaseLock.ts";
import { readInventories } from "../lib/docker/inventory.ts";
import { onEngine } from "../lib/docker/scope.ts";
import { destroyCommand, upCommand } from "../lib/host/advice.ts";
import { UserError } from "../lib/host/errors.ts";
import { sizeOf } from "../lib/host/localFiles.ts";
import { print } from "../lib/host/printable.ts";
import { appRole, groupLabel, roleLabel } from "../lib/naming/labels.ts";
import { namesOf, project } from "../lib/naming/names.ts";
import { interruptible } from "./support/interruptible.ts";
import { command, resolveUserPath } from "./support/stack/arguments.ts";
import { requireEngine, requireOwnCluster } from "./support/stack/engineOfStack.ts";
import { ownerOf, type Stack } from "./support/stack/state.ts";

const commandLine = {
  command: "npm run backup",
  purpose:
    "Writes the volumes of an app to a local file, for example db.tar.gz. The containers that use them are paused meanwhile.",
  positionals: ["APP", "FILE"],
  state: "usable",
} as const;

await command(commandLine, async ({ positionals: [group = "", typed = ""], ...target }) => {
  const file = resolveUserPath(typed);
  if (existsSync(file) || sizeOf(dirname(file)) !== "folder") {
    throw new UserError(`FILE is "${typed}", allowed is a new file in a folder that exists.`);
  }
  await requireEngine();
  await requireOwnCluster(target, "Nothing was written");
  // A release would start containers that are not paused.
  await withReleaseLock(ownerOf(target).labels, async () => {
    const source = await findSource(target, group);
    await onEngine(source.volumes[0]!.engine, () =>
      interruptible((signal) => writeBackup(source, file, signal)),
    );
    const megabytes = (Number(sizeOf(file)) / 2 ** 20).toFixed(1);
    print(
      `Wrote ${source.volumes.map(({ name }) => name).join(", ")} to ${typed} (${megabytes} MB).`,
    );
  });
  return 0;
});

async function findSource(target: Stack, group: string): Promise<BackupSource> {
  const { prefix } = namesOf(project, target.stack);
  const inventory = await readInventories(target.settings.engines, ownerOf(target));
  const { containers, namesakes } = inventory;
  const hasUnnamedVolume = containers.some(
    ({ labels, volumes = {} }) =>
      labels[groupLabel] === group &&
      labels[roleLabel] === appRole &&
      Object.entries(volumes).some(([path, name]) => isAnonymous(name) && !isTemporary(path)),
  );
  if (hasUnnamedVolume) {
    throw new UserError(
      `${group} has data in an unnamed volume, which a backup would miss; ${destroyCommand()} and ${upCommand()} move it into a named one.`,
    );
  }
  // An earlier state of the stack may have created the volumes.
  const volumes = [...inventory.volumes, ...namesakes.volumes]
    .filter(({ name }) => isVolumeOf(group, name.slice(prefix.length + 1)))
    .toSorted((a, b) => a.name.localeCompare(b.name));
  const engines = [...new Set(volumes.map(({ engine }) => engine?.name))];
  if (engines.length === 0) {
    throw new UserError(
      `APP is "${group}", allowed is a group that has volumes of its own in stack ${target.stack}.`,
    );
  }
  if (engines.length > 1) {
    throw new UserError(
      `${group} has volumes on the engines ${engines.join(", ")}, and a backup is taken on one; use a job that dumps the data instead.`,
    );
  }
  return {
    group,
    prefix,
    volumes,
    containers: containers.filter(({ engine }) => engine?.name === engines[0]),
  };
}
