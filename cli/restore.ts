/** `npm run restore`: fills the volumes of a group from a backup. */
import {
  type ArchivedVolume,
  isNamedAfter,
  verifyArchive,
} from "../lib/cluster/data/backup/archive.ts";
import { restoreInPlace } from "../lib/cluster/data/backup/inPlace.ts";
import { volumesToRestore } from "../lib/cluster/data/backup/selection.ts";
import { nameOnEngine } from "../lib/cluster/data/backup/volumeNames.ts";
import type { Claim } from "../lib/cluster/data/claim.ts";
import { lostVolumes, storedVolumes } from "../lib/cluster/data/usedVolumes.ts";
import { stateResources } from "../lib/cluster/state/resources.ts";
import { listContainers, readInventories } from "../lib/docker/inventory.ts";
import { ownCommand, stackOption, stackTitle, upCommand } from "../lib/output/advice.ts";
import { backendName, currentUser } from "../lib/pulumi/backend.ts";
import { UserError } from "../lib/system/errors.ts";
import { sizeOf } from "../lib/system/localFiles.ts";
import { print, printNote } from "../lib/output/printable.ts";
import { labelsOf, originLabels } from "../lib/naming/labels.ts";
import { appCommands } from "./commandLines/deploy.ts";
import { interruptible } from "../lib/system/interruptible.ts";
import { restoreSiteOf, withSettledData } from "./backup/killedRestore.ts";
import { confirmReplacement, previousFileFor, replaceData } from "./backup/restoreInPlace.ts";
import { resolveUserPath } from "./stack/arguments.ts";
import { command } from "./stack/command.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";
import { currentProject } from "./stack/owner.ts";
import { withTargets } from "../lib/cluster/data/backup/targets.ts";
import { removeIfEmpty } from "../lib/cluster/data/backup/restore.ts";

await command(
  appCommands.restore,
  async ({ positionals: [group = "", typed = ""], options, ...invocation }) => {
    const { stack, settings } = invocation;
    const { "in-place": isInPlace = false, yes = false } = options;
    if (yes && !isInPlace)
      throw new UserError("--yes needs --in-place, whose question it answers.");
    const file = resolveUserPath(typed);
    if (typeof sizeOf(file) !== "number") {
      throw new UserError(`FILE is "${typed}", but there is no such file; name a backup.`);
    }
    const manifests = await verifyArchive(file);
    const [manifest] = manifests;
    const otherGroup = new UserError(
      `GROUP is "${group}", but ${typed} is a backup of ${manifest.group}; name that group, or another file.`,
    );
    if (manifest.group !== group && !manifest.volumes.some(({ name }) => isNamedAfter(group, name)))
      throw otherGroup;
    if (settings.swarm === "services") {
      throw new UserError(
        `${stackTitle(stack)} has swarm: services, where groups have no volumes, so nothing was restored.`,
      );
    }
    const placed = manifests.map((manifest) => {
      // A stack without the setting `engines` takes a backup from any engines.
      const engine = invocation.engines.find(
        ({ name }) => name === undefined || name === manifest.engine,
      );
      if (engine !== undefined) return { engine, manifest };
      throw new UserError(
        `${typed} has data from an engine that stack ${stack} does not have, so it is not known where to restore it; restore it ` +
          "into a stack with the engines that it came from, or with a single engine.",
      );
    });
    const target = await invocation.withTools();
    await requireOwnCluster(target, "Nothing was restored");
    const owner = settings.owner ?? currentUser();
    const origin = originLabels({ owner, backend: backendName(target.env), ttl: undefined });
    // Without a state's identity, like the volumes that an earlier state has left: the next `up` adopts them.
    const labels = { ...labelsOf(currentProject(), stack), ...origin };
    const site = restoreSiteOf(target);
    const selected = await Promise.all(
      placed.map(async ({ engine, manifest }) => {
        const containers = await listContainers(engine, labelsOf(currentProject(), stack));
        const stackGroups = {
          labels,
          groups: settings.groups,
          resourcePrefix: site.resourcePrefix,
        };
        const { part, others } = volumesToRestore(stackGroups, containers, manifest, group);
        return { engine, others, ...withTargets(stackGroups, containers, part) };
      }),
    );
    const inventory = await readInventories(site.engines, site.owner);
    const deleted = lostVolumes(stateResources(target.resources), inventory).map(
      ({ name }) => name,
    );
    const existing = storedVolumes(inventory).map(({ name }) => name);
    const targetOf = ({ name, into = name }: ArchivedVolume) => nameOnEngine(site, group, into);
    const isDeleted = (volume: ArchivedVolume) => deleted.includes(targetOf(volume));
    // Beside a deleted volume, the group's others have newer data than the backup.
    const isPartial = !isInPlace && selected.some(({ part }) => part.volumes.some(isDeleted));
    const isKept = (volume: ArchivedVolume) =>
      isPartial && !isDeleted(volume) && existing.includes(targetOf(volume));
    const parts = selected.flatMap(({ engine, part }) => {
      const volumes = part.volumes.filter((volume) => !isKept(volume));
      return volumes.length > 0 ? { engine, manifest: { ...part, volumes } } : [];
    });
    if (parts.length === 0 && manifest.group !== group) throw otherGroup;
    const others = selected.flatMap(({ others }) => others);
    for (const [other, volumes] of Map.groupBy(others, (volume) => volume.group)) {
      printNote(
        `Left out, since they are the data of the group ${other}: ${volumes.map(({ name }) => name).join(", ")}. ` +
          `${ownCommand("restore", `${other} ${typed} ${stackOption(stack)}`)} would restore them.`,
      );
    }
    if (parts.length === 0)
      throw new UserError(`${typed} has no volume of ${group}, so nothing was restored.`);
    const archived = selected.flatMap(({ part }) => part.volumes);
    const unused = selected.flatMap(({ unused }) => unused);
    if (unused.length === archived.length) {
      throw new UserError(
        `${typed} has only ${unused.join(", ")}, which ${group} does not use, nor another volume at the same folder, so nothing ` +
          "was restored. Add the entry to the group's volumes first.",
      );
    }
    if (unused.length > 0)
      printNote(`The backup also has ${unused.join(", ")}, which ${group} does not use.`);
    for (const volume of archived.filter(({ into }) => into !== undefined))
      printNote(
        `${targetOf(volume)} gets the data of ${volume.name}, since it is now at that folder.`,
      );
    if (archived.some(isKept))
      printNote(
        `The present data stays in ${archived.filter(isKept).map(targetOf).join(", ")}; --in-place would replace it.`,
      );
    const previousFile = previousFileFor(group, file);
    const replacement = { ...site, group, file, previousFile, parts, labels };
    const fillEmptyVolumes = async (claim: Claim) => {
      const { restored } = await interruptible((signal) =>
        restoreInPlace({ ...replacement, previousFile: undefined, claim }, signal),
      );
      print(`Restored ${restored.join(", ")}. ${upCommand(stack)} starts ${group} with this data.`);
    };
    if (isInPlace && !(await confirmReplacement(target, replacement, yes))) return 1;
    await withSettledData(target, "restore", async (claim) => {
      for (const { engine, manifest } of parts)
        for (const volume of manifest.volumes.filter(isDeleted))
          await removeIfEmpty(engine, claim, targetOf(volume));
      await (isInPlace ? replaceData(target, replacement, claim) : fillEmptyVolumes(claim));
    });
    return 0;
  },
);
