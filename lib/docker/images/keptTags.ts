/**
 * containerd's image store deletes an image as soon as a build takes its only tag. So an image that the user has built gets a tag
 * of the stack's as well, for as long as a rollback may need it.
 */
import { type Labels, projectLabel, stackLabel, stateLabel } from "../../naming/labels.ts";
import { imageName, namesOf } from "../../naming/names.ts";
import { engine, query } from "../api.ts";
import { requestIgnoringGone } from "../requests.ts";
import { imageNames } from "./fallbackImages.ts";
import { findImage } from "./pull.ts";

/** What the names begin with. It has the state's ID, since the image has none of the stack's labels. */
function namePrefix(labels: Labels): string {
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  return imageName(prefix, `kept.${labels[stateLabel] ?? ""}.`);
}

function nameFor(labels: Labels, id: string): string {
  return namePrefix(labels) + id.replace("sha256:", "").slice(0, 12);
}

/** Tags those of the images that need it. */
export async function addKeptTags(labels: Labels, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    const image = await findImage(id);
    if (image?.Descriptor === undefined || image.Config.Labels?.[stackLabel] !== undefined)
      continue;
    const [repo, tag] = nameFor(labels, id).split(":");
    await engine({ method: "POST", path: `/images/${id}/tag?${query({ repo, tag })}` });
  }
}

/** Removes the tags of all other images than these. One that has no other name goes with its tag. */
export async function removeKeptTags(
  labels: Labels,
  needed: readonly string[] = [],
): Promise<void> {
  const kept = needed.map((id) => nameFor(labels, id));
  const own = (await imageNames()).filter((name) => name.startsWith(namePrefix(labels)));
  for (const name of own.filter((name) => !kept.includes(name))) {
    await requestIgnoringGone({ method: "DELETE", path: `/images/${name}` }).catch(
      async (error: unknown) => {
        // Another removal of the same destroy may be ahead.
        if ((await imageNames()).includes(name)) throw error;
      },
    );
  }
}
