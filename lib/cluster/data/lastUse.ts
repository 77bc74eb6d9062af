/**
 * Remembers in which order a stack's volumes were last used, and by which image, for when their containers and the state
 * are gone. A volume's labels never change, so the record is a label of an empty volume, which is replaced. That volume
 * lacks the stack's labels, so that it stays with the data.
 */
import { type Engine, type Engines, listOnEach } from "../../docker/engine.ts";
import { currentContainers, type FoundContainer, memberOf } from "../../docker/found.ts";
import { digestsOf, findImage } from "../../docker/images/pull.ts";
import type { RunningImage, UsedImage } from "../../docker/images/runningImage.ts";
import { inspect, listOwnContainers, listVolumes } from "../../docker/inventory.ts";
import { dataAmong } from "../../docker/mounts.ts";
import { createVolume, removeIfExists } from "../../docker/requests.ts";
import {
  appLabel,
  baseImageLabel,
  groupLabel,
  type Labels,
  lastUseLabel,
} from "../../naming/labels.ts";
import { namesFromLabels } from "../../naming/names.ts";
import { parseJson } from "../../system/json.ts";
import { dataMountsOf, isInstance } from "./groupVolumes.ts";
import type { UsedVolume } from "./usedVolumes.ts";

export interface LastUse extends UsedVolume {
  readonly group: string;
  /** That of the group's last container. Default: it had no data, or does not say. */
  readonly image?: UsedImage | undefined;
  /** Higher for a volume that was used later. */
  readonly recency: number;
}

/** The recency of a volume that no `up` has stopped using. */
const inUse = Number.MAX_SAFE_INTEGER;

const recordName = (labels: Labels) => `${namesFromLabels(labels).prefix}.last-use`;

/** The entries of the volumes that exist, the most recent first. */
export async function readLastUses(engines: Engines, labels: Labels): Promise<LastUse[]> {
  const uses = await listOnEach(engines, async (engine) => (await readRecord(engine, labels)).uses);
  return uses.toSorted((a, b) => b.recency - a.recency);
}

async function readRecord(engine: Engine, labels: Labels) {
  const volumes = await listVolumes(engine);
  const record = volumes.find(({ name }) => name === recordName(labels));
  const written = record?.labels[lastUseLabel] ?? "[]";
  const exists = (use: LastUse) => volumes.some(({ name }) => name === use.name);
  const uses = (JSON.parse(written) as LastUse[]).filter(exists);
  return { written, uses };
}

/** The image that last had a group's data, if it has this name. */
export function lastImage(
  uses: readonly LastUse[],
  group: string,
  name: string | undefined,
): (UsedImage & RunningImage) | undefined {
  const image = uses.find((use) => use.group === group)?.image;
  return image && image.name === name ? { ...image, digest: image.digest } : undefined;
}

/**
 * Brings the record up to date with the containers, and removes it with the last volume.
 *
 * @param members the names of all members, after an `up`. Default: the use of no volume ends.
 */
export async function recordLastUse(
  engine: Engine,
  labels: Labels,
  members?: readonly string[],
): Promise<void> {
  const { written, uses } = await readRecord(engine, labels);
  const ended = 1 + Math.max(0, ...uses.map(({ recency }) => (recency === inUse ? 0 : recency)));
  const next = new Map(
    uses.map((use) => [
      use.name,
      members && use.recency === inUse ? { ...use, recency: ended } : use,
    ]),
  );
  const instances = currentContainers((await listOwnContainers(engine, labels)).filter(isInstance));
  const images = new Map<string, UsedImage | undefined>();
  for (const container of instances) {
    // Pulumi deletes removed members only at the end of the `up`.
    if (members && !members.includes(memberOf(container))) continue;
    const [group, mounts] = [container.labels[groupLabel]!, dataAmong(dataMountsOf(container))];
    for (const mount of mounts)
      next.set(mount.name, { ...mount, group, engineName: engine.name, recency: inUse });
    // A group that has given up its data follows its tag.
    if (!images.has(group)) images.set(group, mounts[0] && (await imageOf(container, uses)));
  }
  const text = JSON.stringify(
    [...next.values()].map((use) =>
      images.has(use.group) ? { ...use, image: images.get(use.group) } : use,
    ),
  );
  if (text === written) return;
  await removeIfExists(engine, `/volumes/${recordName(labels)}`);
  if (next.size > 0) await createVolume(engine, recordName(labels), { [lastUseLabel]: text });
}

async function imageOf(
  { engine, id: container, labels }: FoundContainer,
  uses: readonly LastUse[],
): Promise<UsedImage | undefined> {
  const name = labels[appLabel];
  if (name === undefined) return parseJson(labels[baseImageLabel] ?? "") as UsedImage | undefined;
  const { Image: id } = await inspect(engine, container);
  const found = await findImage(engine, id);
  // An engine may forget the digest once the tag has moved.
  const digest =
    (found && digestsOf(found, name)[0]) ??
    uses.find(({ image }) => image?.id === id)?.image?.digest;
  return { name, id, ...(digest && { digest }) };
}
