/**
 * The record of a restore, from which any process can end that restore with the old data or the new.
 *
 * It is a label of an empty volume, whose name says which data counts. The volume lacks the stack's labels, so that it
 * stays with the data when the stack is destroyed. A container that never starts keeps `docker volume prune` from it.
 */
import { ignoreRemoved } from "../../../docker/api.ts";
import { allowStart, blockStart } from "../../../docker/containerChanges.ts";
import { engineNamed, type Engines, listOnEach } from "../../../docker/engine.ts";
import { isManagedContainer, listContainers, listVolumes } from "../../../docker/inventory.ts";
import {
  createContainer,
  removeIfExists,
  startContainer,
  stopContainer,
} from "../../../docker/requests.ts";
import { withContainer } from "../../../docker/temporary.ts";
import { upCommand } from "../../../output/advice.ts";
import { UserError } from "../../../system/errors.ts";
import { onOneLine, printNote } from "../../../output/printable.ts";
import { ofAnyState, type Owner, restoreLabel, stateLabel } from "../../../naming/labels.ts";
import { findCopiers, restoreRestartPolicy } from "../../../migrations/restoreJournals.ts";
import { mountIfExists } from "../claim.ts";
import { runAttributes } from "./attributes.ts";
import { helperSpec, type VolumeAccess, withVolumes } from "./transfer.ts";

export interface Journal {
  readonly id: string;
  readonly group: string;
  /** The backup that is restored, and the one that gets the previous data, if there is any. */
  readonly file: string;
  readonly previousFile: string | undefined;
  /** The data that counts. It becomes `new` once all engines have all of that. */
  readonly outcome: "old" | "new";
  readonly parts: readonly JournalPart[];
}

export interface JournalPart {
  readonly engine: string | undefined;
  /** The volumes that existed before, and those that the restore creates. */
  readonly replaced: readonly string[];
  readonly added: readonly string[];
  /** The containers that could use them, as they were before. A job scheduler comes first, and the group's own last. */
  readonly users: readonly { readonly id: string; readonly wasRunning: boolean }[];
}

export interface RestoreSite extends VolumeAccess {
  readonly engines: Engines;
  readonly owner: Owner;
}

const volumeOf = (prefix: string, outcome: Journal["outcome"]) => `${prefix}.restore-${outcome}`;

/** Each engine with a part gets a copy. A helper container creates the volume, so that this needs the claim. */
export async function writeJournal(
  { engines, prefix, provideImage, claim }: RestoreSite,
  journal: Journal,
): Promise<void> {
  const [Source, Target] = [volumeOf(prefix, journal.outcome), "/journal"];
  const VolumeOptions = { Labels: { [restoreLabel]: JSON.stringify(journal) } };
  for (const part of journal.parts) {
    const engine = engineNamed(engines, part.engine);
    const Image = await provideImage(engine);
    const Mounts = [{ Type: "volume", Source, Target, VolumeOptions }];
    const keeper = {
      Image,
      Labels: { [restoreLabel]: journal.id },
      HostConfig: { NetworkMode: "none", Mounts: [mountIfExists(Source, Target)] },
    };
    const helper = helperSpec(claim, { Image, HostConfig: { Mounts } });
    await withContainer(engine, helper, () => createContainer(engine, keeper));
  }
}

/** Undefined unless a restore is running or was killed. */
export async function readJournal(engines: Engines, prefix: string): Promise<Journal | undefined> {
  const volumes = await listOnEach(engines, (engine) => listVolumes(engine));
  const read = (outcome: Journal["outcome"]) =>
    volumes.find(({ name }) => name === volumeOf(prefix, outcome))?.labels[restoreLabel];
  const text = read("new") ?? read("old");
  return text === undefined ? undefined : (JSON.parse(text) as Journal);
}

/** Stops the users so that nobody can start one: neither Docker, nor the job scheduler, nor a person. */
export async function stopUsers({ engines, claim }: RestoreSite, journal: Journal): Promise<void> {
  for (const part of journal.parts) {
    const engine = engineNamed(engines, part.engine);
    const stop = async ({ id }: JournalPart["users"][number]) => {
      await claim.confirm();
      await stopContainer(engine, id);
      await blockStart(engine, id, blockOf(journal));
      await claim.confirm().catch(async (error: unknown) => {
        // Whoever has taken the lock over may have ended the restore already.
        if (error instanceof UserError) await allowStart(engine, id, blockOf(journal));
        throw error;
      });
    };
    await Promise.all(part.users.slice(0, 1).map(stop));
    await Promise.all(part.users.slice(1).map(stop));
  }
}

/** Only this name appears in Docker's error. */
const blockOf = ({ id }: Journal) => `to-end-the-restore-run-up-${id.slice(0, 8)}`;

/** Runs an action of `docker/attributes/aside.go` on the volumes that exist. */
export async function changeVolumes(
  { engines, provideImage, claim }: RestoreSite,
  { id, parts }: Journal,
  action: "set-aside" | "sync" | "put-back" | "discard",
): Promise<void> {
  for (const { engine: engineName, replaced, added } of parts) {
    const engine = engineNamed(engines, engineName);
    const present = (await listVolumes(engine)).filter(({ name }) =>
      [...replaced, ...added].includes(name),
    );
    if (present.length === 0) continue;
    await withVolumes(
      engine,
      claim,
      new Map(present.map(({ name }) => [name, name])),
      (container) => runAttributes(engine, container, new AbortController().signal),
      { image: await provideImage(engine), command: [action, id] },
    );
  }
}

/** {@link endRestore} for a process that was killed, or has lost its claim. */
export async function settleRestore(site: RestoreSite): Promise<Journal | undefined> {
  const { engines, owner, prefix } = site;
  const journal = await readJournal(engines, prefix);
  if (journal === undefined) return undefined;
  // While another state has the stack, the restore is that state's. Without containers, the data is the next state's.
  const containers = await listContainers(engines[0], ofAnyState(owner.labels));
  const states = containers.filter(isManagedContainer).map(({ labels }) => labels[stateLabel]);
  if (states.some((state) => state !== owner.labels[stateLabel])) return undefined;
  // It may have stopped before each engine had its copy.
  await writeJournal(site, journal);
  await endRestore(site, journal);
  return journal;
}

/** Leaves only the data that counts, and starts the containers again. It may itself be killed and repeated. */
export async function endRestore(site: RestoreSite, journal: Journal): Promise<void> {
  await cleanUp(site, journal).catch((error: unknown) => {
    throw new UserError(
      `The restore of ${journal.group} could not clean up, so its containers may still be stopped: ${(error as Error).message}. ` +
        `Fix that, and run ${upCommand()}. Then ${describeOutcome(journal)}`,
    );
  });
}

async function cleanUp(site: RestoreSite, journal: Journal): Promise<void> {
  const { engines, prefix, claim } = site;
  const isUndone = journal.outcome === "old";
  // It may have been killed before it had stopped them all.
  if (isUndone) await stopUsers(site, journal);
  for (const { engine: name, replaced, added } of journal.parts) {
    const engine = engineNamed(engines, name);
    const copiers = await findCopiers(engine, [...replaced, ...added]);
    await claim.confirm();
    for (const { id } of copiers) await removeIfExists(engine, `/containers/${id}?force=1`);
    for (const volume of isUndone ? added : []) await removeIfExists(engine, `/volumes/${volume}`);
  }
  await changeVolumes(site, journal, isUndone ? "put-back" : "discard");
  for (const part of journal.parts) await startUsers(site, part, blockOf(journal));
  // The journal of a later restore has the same name, but is kept by other containers.
  for (const { engine, id } of await listOnEach(engines, (engine) =>
    listContainers(engine, { [restoreLabel]: journal.id }),
  ))
    await removeIfExists(engine, `/containers/${id}`);
  for (const outcome of ["old", "new"] as const) {
    for (const engine of engines)
      await removeIfExists(engine, `/volumes/${volumeOf(prefix, outcome)}`);
  }
}

async function startUsers(
  { engines, claim }: RestoreSite,
  part: JournalPart,
  block: string,
): Promise<void> {
  const engine = engineNamed(engines, part.engine);
  for (const user of part.users.toReversed()) {
    await claim.confirm();
    await allowStart(engine, user.id, block);
    await restoreRestartPolicy(engine, user);
    if (!user.wasRunning) continue;
    // The data is whole, so one that cannot start must not keep an `up` from replacing it.
    await startContainer(engine, user.id)
      .catch(ignoreRemoved)
      .catch((error: unknown) => {
        printNote(`A container does not start: ${(error as Error).message}`);
      });
  }
}

export function describeOutcome({ group, outcome, file, previousFile }: Journal): string {
  if (outcome === "old") return `${group} has the data that it had before the restore.`;
  const previous = previousFile === undefined ? "" : ` Its previous data is in ${previousFile}.`;
  return onOneLine(`${group} has the data of ${file}.${previous}`);
}

export function settledNote(journal: Journal): string {
  return `A restore was interrupted. ${describeOutcome(journal)}`;
}

export function unsettledNote(journal: Journal): string {
  return (
    `A restore is running, or was interrupted. If it was interrupted, ${describeOutcome(journal)} ` +
    `${upCommand()} then cleans up, and starts the containers that the restore has stopped.`
  );
}
