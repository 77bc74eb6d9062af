/** What the commands do about a restore that was killed. */
import {
  type Journal,
  readJournal,
  settledNote,
  settleRestore,
  unsettledNote,
} from "../../lib/cluster/data/backup/journal.ts";
import type { Claim } from "../../lib/cluster/data/claim.ts";
import { printNote } from "../../lib/output/printable.ts";
import { namesOf, project } from "../../lib/naming/names.ts";
import { attributesImage } from "./attributesImage.ts";
import { ownerOf, type Stack } from "../stack/state.ts";

export function findKilledRestore({ stack, engines }: Stack): Promise<Journal | undefined> {
  return readJournal(engines, namesOf(project, stack).prefix);
}

export async function noteKilledRestore(target: Stack): Promise<void> {
  const journal = await findKilledRestore(target);
  if (journal !== undefined) printNote(unsettledNote(journal));
}

export async function settleKilledRestore(target: Stack, claim: Claim): Promise<void> {
  const journal = await settleRestore({
    claim,
    engines: target.engines,
    owner: ownerOf(target),
    prefix: namesOf(project, target.stack).prefix,
    provideImage: (engine) => attributesImage(engine, target),
  });
  if (journal !== undefined) printNote(settledNote(journal));
}
