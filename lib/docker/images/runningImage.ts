/**
 * A group with data keeps the image that it runs, wherever a registry moves its tag: another version may migrate the data,
 * and no rollback undoes that. The user asks for one by changing `image`, or by building the tag on the engine.
 */
import { isDeepStrictEqual } from "node:util";
import { setAdvice } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import type { Engine } from "../engine.ts";
import { findOrigin, isSameImage } from "./currentImage.ts";
import { digestsOf, findImage, pullImage, repositoryOf } from "./pull.ts";
import { queryRegistry } from "./registry.ts";
import { type RecordedImage, type ResolvedTag, resolveTag, type TagLookup } from "./tags.ts";

/** The user's image of an app or a workload, as it is recorded for a later `up`. */
export interface UsedImage {
  readonly name: string;
  readonly id: string;
  /** Default: no registry is known to have it. */
  readonly digest?: string | undefined;
}

export type RunningImage = Pick<RecordedImage, "id" | "digest">;

/**
 * As {@link resolveTag}, for a group with data whose `image` has not changed.
 *
 * @throws UserError if the running image is gone, and cannot be pulled again.
 */
export async function resolveWithData(
  engine: Engine,
  lookup: TagLookup,
  running: RunningImage,
): Promise<ResolvedTag> {
  const { recorded, followsTag, planned, mayPull } = lookup;
  const isAskedFor =
    planned === undefined
      ? followsTag && (await isRebuilt(engine, lookup, running))
      : !isDeepStrictEqual(planned, recorded.triggers);
  // A refresh may have given the tag's resource the new image already.
  if (isAskedFor) return resolveTag(engine, { ...lookup, recorded: { ...recorded, ...running } });
  const id = mayPull ? await provide(engine, lookup, running) : running.id;
  const warning = followsTag ? await newerImageNote(engine, lookup, { ...running, id }) : undefined;
  return { triggers: recorded.triggers, selected: { id }, ...(warning && { warning }) };
}

async function isRebuilt(
  engine: Engine,
  { image, login }: TagLookup,
  running: RunningImage,
): Promise<boolean> {
  const tagged = await findImage(engine, image);
  if (tagged === undefined || (await isSameImage(engine, tagged, running.id))) return false;
  const { digest, failure } = await findOrigin(engine, tagged, image, login);
  return digest === undefined && failure === undefined;
}

/** An engine lacks the image if somebody has removed it, or if the group is new there. Returns its ID on that engine. */
async function provide(engine: Engine, lookup: TagLookup, running: RunningImage): Promise<string> {
  const { image, setting, login } = lookup;
  if ((await findImage(engine, running.id)) !== undefined) return running.id;
  if (running.digest === undefined) {
    throw new UserError(
      `${setting} is ${image}, but the image that wrote the group's data is gone from the engine, and the tag may name another ` +
        `version now. Build the image again, or add the digest of the version that you want, as in ${image}@sha256:….`,
    );
  }
  const reference = `${repositoryOf(image)}@${running.digest}`;
  await pullImage(engine, { image: reference, setting }, login);
  return (await findImage(engine, reference))!.Id;
}

/** Nothing depends on the answer, so a registry that gives none is no error. */
async function newerImageNote(
  engine: Engine,
  { image, setting, login }: TagLookup,
  running: RunningImage,
): Promise<string | undefined> {
  const found = await findImage(engine, running.id);
  const digests = [running.digest ?? [], found ? digestsOf(found, image) : []].flat();
  if (digests.length === 0) return undefined;
  const { digest } = await queryRegistry(engine, image, login);
  if (digest === undefined || digests.includes(digest)) return undefined;
  return (
    `The tag ${image} has a new image, but the group has data, and so keeps the one that it runs. To upgrade, back up the ` +
    `data and ${setAdvice(setting, `${image}@${digest}`)}.`
  );
}
