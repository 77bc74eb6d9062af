/**
 * An image that the settings name and that no registry has, as after `rollback --write`, cannot be had again once it is
 * removed. So it gets a tag by which a destroy, which does not read the settings, knows to keep it like data.
 */
import { type Labels, ofAnyState, stateLabel } from "../../naming/labels.ts";
import { imageName, namesFromLabels } from "../../naming/names.ts";
import type { Engine } from "../engine.ts";
import type { FoundImage } from "../found.ts";
import { findContainers, listImages } from "../inventory.ts";
import { addTag, removeTag } from "./keptTags.ts";

type Group = Partial<Record<"app" | "workload", { readonly image?: string | undefined }>>;

const stackName = (labels: Labels, tag: string) => imageName(namesFromLabels(labels).prefix, tag);

const stackNames = ({ names }: FoundImage, labels: Labels) =>
  names.filter((name) => name.startsWith(stackName(labels, "")));

const pinOf = ({ id }: FoundImage, labels: Labels) =>
  stackName(labels, `pinned.${id.replace("sha256:", "").slice(0, 12)}`);

export function isPinned(image: FoundImage, labels: Labels): boolean {
  return image.names.includes(pinOf(image, labels));
}

/**
 * Pins the images that the groups name.
 *
 * @param mayUnpin whether the others that this state has built lose their pins. That needs validated settings.
 */
export async function pinNamedImages(
  engine: Engine,
  labels: Labels,
  groups: readonly Group[],
  mayUnpin = false,
): Promise<void> {
  const named = groups.flatMap(({ app, workload }) => (app ?? workload)?.image ?? []);
  // A rollback also names a user's image by its ID, once its tag has moved.
  const hasId = named.some((name) => name.startsWith("sha256:"));
  for (const image of await listImages(engine, hasId ? {} : ofAnyState(labels))) {
    const [pin, own] = [pinOf(image, labels), stackNames(image, labels)];
    // A tag of the user's keeps an image anyway.
    const references = own.length === image.names.length ? [image.id, ...own] : own;
    if (references.some((reference) => named.includes(reference))) {
      if (!isPinned(image, labels)) await addTag(engine, image.id, pin);
    } else if (
      mayUnpin &&
      isPinned(image, labels) &&
      image.labels[stateLabel] === labels[stateLabel]
    ) {
      await removeTag(engine, pin);
    }
  }
}

/** For each pinned image that no container uses, the names that the stack gave it. */
export async function findPinnedImages(engine: Engine, labels: Labels): Promise<string[][]> {
  const found = [];
  for (const image of (await listImages(engine, {})).filter((image) => isPinned(image, labels))) {
    const users = await findContainers(engine, { ancestor: [image.id] });
    if (users.length === 0) found.push(stackNames(image, labels));
  }
  return found;
}
