/** Gives a group's volumes all the data of a backup or none of it, while the rest of the stack keeps running. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { type Engine, engineNamed } from "../../../docker/engine.ts";
import type { FoundContainer, FoundVolume } from "../../../docker/found.ts";
import { findContainers, inspect, listOwnContainers } from "../../../docker/inventory.ts";
import { upCommand } from "../../../output/advice.ts";
import { UserError } from "../../../system/errors.ts";
import { print } from "../../../output/printable.ts";
import {
  copierLabel,
  groupLabel,
  jobRole,
  owns,
  roleLabel,
  schedulerRole,
} from "../../../naming/labels.ts";
import { writeBackup } from "./backup.ts";
import {
  changeVolumes,
  describeOutcome,
  endRestore,
  type Journal,
  type JournalPart,
  readJournal,
  type RestoreSite,
  stopUsers,
  writeJournal,
} from "./journal.ts";
import {
  existingVolumes,
  refuseUnlessEmpty,
  restoreBackup,
  type RestoredPart,
  type RestoreTarget,
} from "./restore.ts";
import { namesOnEngine } from "./volumeNames.ts";
import { whilePaused } from "./writers.ts";

export interface Replacement
  extends Omit<RestoreSite & RestoreTarget, "claim">, Pick<Journal, "group" | "file"> {
  /** Gets the present data. Undefined: the volumes must have none. */
  readonly previousFile: string | undefined;
  readonly parts: readonly RestoredPart[];
}

/** What a restore in place changes on one engine. */
interface Affected extends Omit<JournalPart, "users"> {
  readonly volumes: readonly FoundVolume[];
  readonly users: readonly (JournalPart["users"][number] & { readonly found: FoundContainer })[];
}

/** @throws UserError if a volume is another stack's, or a container that is not this state's could use one. */
export async function findAffected(replacement: Replacement): Promise<Affected[]> {
  const { parts, labels } = replacement;
  const affected = [...Map.groupBy(parts, ({ engine }) => engine)].map(async ([engine, parts]) => {
    const names = parts.flatMap(({ manifest }) => namesOnEngine(replacement, manifest));
    const volumes = await existingVolumes(engine, names, labels);
    const replaced = volumes.map(({ name }) => name);
    const added = names.filter((name) => !replaced.includes(name));
    const users = await findUsers(engine, names, replacement);
    return { engine: engine.name, volumes, replaced, added, users };
  });
  return await Promise.all(affected);
}

async function findUsers(
  engine: Engine,
  volumes: readonly string[],
  { owner, group }: Replacement,
): Promise<Affected["users"]> {
  const mounting = await findContainers(engine, { volume: volumes });
  const hasJob = mounting.some(({ labels }) => labels[roleLabel] === jobRole);
  const isOfGroup = ({ labels }: FoundContainer) => labels[groupLabel] === group;
  const inOrder = [
    ...(await listOwnContainers(engine, owner.labels)).filter(
      ({ labels }) => hasJob && labels[roleLabel] === schedulerRole,
    ),
    ...mounting.filter((found) => !isOfGroup(found) && !(copierLabel in found.labels)),
    ...mounting.filter(isOfGroup),
  ];
  const users = [];
  for (const found of inOrder) {
    const { id, name, labels } = found;
    const { State, HostConfig } = await inspect(engine, id);
    if (owns(owner, found) && roleLabel in labels) {
      // A job runs again at its next time.
      const wasRunning = State.Running && labels[roleLabel] !== jobRole;
      users.push({ id, wasRunning, found });
    } else if (State.Running || HostConfig.RestartPolicy.Name === "always") {
      throw new UserError(
        `${name} uses a volume of ${group}, but is not a container of this stack, so nothing was restored; run ` +
          `\`docker update --restart no ${name}\` and \`docker stop ${name}\` first.`,
      );
    }
  }
  return users;
}

/**
 * The caller has settled any earlier restore. After an error the group has its previous data.
 *
 * @returns the names of the volumes, the containers that were started again, and whether there was data to save in `previousFile`.
 */
export async function restoreInPlace(
  replacement: Replacement & Pick<RestoreSite, "claim">,
  signal: AbortSignal,
) {
  const { group, file, previousFile, parts, provideImage, claim } = replacement;
  if ((await readJournal(replacement.engines, replacement.prefix)) !== undefined)
    throw new UserError(
      "Another state's restore of this stack has not ended, so nothing was restored.",
    );
  if (previousFile === undefined)
    for (const part of parts) await refuseUnlessEmpty(part, replacement);
  // It may have to be built, which must not add to the downtime.
  for (const { engine } of parts) await provideImage(engine);
  const affected = await findAffected(replacement);
  const written = affected.map(({ engine, replaced, added }) => ({
    engine: engineNamed(replacement.engines, engine),
    volumes: [...replaced, ...added],
  }));
  const volumes = affected.flatMap(({ volumes }) => volumes);
  const journal: Journal = {
    id: randomUUID(),
    group,
    file,
    previousFile: volumes.length > 0 ? previousFile : undefined,
    outcome: "old",
    parts: affected.map(({ engine, replaced, added, users }) => ({
      engine,
      replaced,
      added,
      users: users.map(({ id, wasRunning }) => ({ id, wasRunning })),
    })),
  };
  signal.throwIfAborted();
  try {
    await writeJournal(replacement, journal);
    await stopUsers(replacement, journal);
    if (journal.previousFile !== undefined) {
      print(`Saving the present data in ${journal.previousFile}.`);
      await writeBackup({ ...replacement, volumes }, journal.previousFile, signal);
    }
    print(`Restoring ${file}.`);
    const swap = async () => {
      await changeVolumes(replacement, journal, "set-aside");
      await restoreBackup(file, parts, replacement, signal);
      await changeVolumes(replacement, journal, "sync");
    };
    // Somebody else's container can still be started.
    await whilePaused(written, claim, swap, "nothing was restored");
    signal.throwIfAborted();
  } catch (error) {
    const reason = signal.aborted ? "Interrupted" : (error as Error).message.replace(/\.$/, "");
    await endRestore(replacement, journal).catch((failure: unknown) => {
      throw new UserError(`${reason}. ${(failure as Error).message}`);
    });
    const copy =
      previousFile && existsSync(previousFile)
        ? ` You no longer need its copy, ${previousFile}.`
        : "";
    throw new UserError(`${reason}. ${describeOutcome(journal)}${copy}`);
  }
  const complete: Journal = { ...journal, outcome: "new" };
  await writeJournal(replacement, complete).catch((error: unknown) => {
    throw new UserError(
      `${(error as Error).message}. Run ${upCommand()}, which starts ${group} and says which data it has.`,
    );
  });
  await endRestore(replacement, complete);
  const users = affected.flatMap(({ users }) => users);
  return {
    restored: written.flatMap(({ volumes }) => volumes),
    started: users.filter(({ wasRunning }) => wasRunning).map(({ found }) => found),
    hasSaved: journal.previousFile !== undefined,
  };
}
