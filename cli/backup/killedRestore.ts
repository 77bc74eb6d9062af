/** What the commands do about a restore that was killed. */
import { betweenChanges } from "../../lib/apps/release/lock.ts";
import {
  type Journal,
  readJournal,
  type RestoreSite,
  settledNote,
  settleRestore,
  unsettledNote,
} from "../../lib/cluster/data/backup/journal.ts";
import type { Claim } from "../../lib/cluster/data/claim.ts";
import { printNote } from "../../lib/output/printable.ts";
import { namesOf } from "../../lib/naming/names.ts";
import { attributesImage } from "./attributesImage.ts";
import { currentProject, ownerOf } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";

export function findKilledRestore({ stack, engines }: Stack): Promise<Journal | undefined> {
  return readJournal(engines, namesOf(currentProject(), stack).prefix);
}

export async function noteKilledRestore(target: Stack): Promise<void> {
  const journal = await findKilledRestore(target);
  if (journal !== undefined) printNote(unsettledNote(journal));
}

export function restoreSiteOf(target: Stack): Omit<RestoreSite, "claim"> {
  return {
    engines: target.engines,
    owner: ownerOf(target),
    prefix: namesOf(currentProject(), target.stack).prefix,
    resourcePrefix: target.resourcePrefix,
    provideImage: (engine) => attributesImage(engine, target),
  };
}

/** Like {@link betweenChanges}, and settles a killed restore before the work begins. */
export function withSettledData<T>(
  target: Stack,
  purpose: "backup" | "restore",
  work: (claim: Claim) => Promise<T>,
): Promise<T> {
  const site = restoreSiteOf(target);
  const lock = { engines: site.engines, labels: site.owner.labels, purpose };
  return betweenChanges(lock, async (claim) => {
    const journal = await settleRestore({ ...site, claim });
    if (journal !== undefined) printNote(settledNote(journal));
    return await work(claim);
  });
}
