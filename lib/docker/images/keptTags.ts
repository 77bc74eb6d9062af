/**
 * An image that no registry has gets a second tag, for as long as a rollback may need it. A later build can take its
 * first tag, even a build of the stack's own, when a folder returns to earlier content. containerd's image store then
 * deletes the image at once, and `removeImage` deletes the stack's untagged images in any store. The classic store keeps
 * a user's untagged image, but does not list it if another was built on it without BuildKit, so the provider misses it.
 */
import { type Labels, stackLabel, stateLabel } from "../../naming/labels.ts";
import { imageName, namesFromLabels } from "../../naming/names.ts";
import { query } from "../api.ts";
import type { Engine } from "../engine.ts";
import { listImages } from "../inventory.ts";
import { requestIgnoringGone } from "../requests.ts";
import { imageNames } from "./fallbackImages.ts";
import { type EngineImage, findImage } from "./pull.ts";

/** The prefix of the kept tags. Includes the state's ID, since a user's image has none of the stack's labels. */
function namePrefix(labels: Labels): string {
  const { prefix } = namesFromLabels(labels);
  return imageName(prefix, `kept.${labels[stateLabel] ?? ""}.`);
}

function nameFor(labels: Labels, id: string): string {
  return namePrefix(labels) + id.replace("sha256:", "").slice(0, 12);
}

function isDeletedWhenUntagged({ Descriptor, Config }: EngineImage): boolean {
  const isInContainerdStore = Descriptor !== undefined;
  return isInContainerdStore || Config.Labels?.[stackLabel] !== undefined;
}

async function isUnlisted(engine: Engine, { Id, RepoTags }: EngineImage): Promise<boolean> {
  return !RepoTags?.length && (await listImages(engine, {})).every(({ id }) => id !== Id);
}

/** Tags the images that a rollback would otherwise not find. */
export async function addKeptTags(
  engine: Engine,
  labels: Labels,
  ids: readonly string[],
): Promise<void> {
  for (const id of ids) {
    const image = await findImage(engine, id);
    if (image === undefined) continue;
    if (!isDeletedWhenUntagged(image) && !(await isUnlisted(engine, image))) continue;
    await addTag(engine, id, nameFor(labels, id));
  }
}

/** Removes the kept tags of all images except `needed`. An image without another name is deleted with its tag. */
export async function removeKeptTags(
  engine: Engine,
  labels: Labels,
  needed: readonly string[] = [],
): Promise<void> {
  const neededTags = needed.map((id) => nameFor(labels, id));
  for (const name of await imageNames(engine)) {
    if (name.startsWith(namePrefix(labels)) && !neededTags.includes(name))
      await removeTag(engine, name);
  }
}

export async function addTag(engine: Engine, id: string, name: string): Promise<void> {
  const [repo, tag] = name.split(":");
  const path = `/images/${id}/tag?${query({ repo, tag })}`;
  await engine.client.request({ method: "POST", path });
}

/** @param reference a name, or the ID of an image without one. */
export async function removeTag(engine: Engine, reference: string): Promise<void> {
  try {
    await requestIgnoringGone(engine, { method: "DELETE", path: `/images/${reference}` });
  } catch (error) {
    // A concurrent removal in the same destroy may have been faster, which the engine reports in several ways.
    const remaining = (await listImages(engine, {})).flatMap(({ id, names }) =>
      names.length > 0 ? names : id,
    );
    if (remaining.includes(reference)) throw error;
  }
}
