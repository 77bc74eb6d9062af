import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import type { Engine } from "../../lib/docker/engine.ts";
import { isSameImage } from "../../lib/docker/images/currentImage.ts";
import { findImage, repositoryOf } from "../../lib/docker/images/pull.ts";
import { hasUnknownName, plannedTriggers } from "../../lib/docker/images/savedPlan.ts";
import {
  otherThan,
  pulledMark,
  type ResolvedTag,
  resolveTag,
  type TagLookup,
} from "../../lib/docker/images/tags.ts";
import { throwInputError } from "./inputError.ts";
import { isRefreshOrDestroy, savedPlan } from "./runMode.ts";

interface RunningImage {
  readonly group: string;
  /** The ID that the tag had when the group's containers were created. */
  readonly id: string;
}

/**
 * Resolves the tag of an image that the state has. Only the pulled image shows whether a moved tag names another image
 * for this platform, and Pulumi must know that before it plans. So an `up` pulls the tag; a preview only queries its
 * registry.
 *
 * @param resource the name of the image's resource in the Pulumi stack.
 * @param withData undefined unless containers with data run an image of this name.
 */
export async function refreshTag(
  engine: Engine,
  resource: string,
  lookup: Omit<TagLookup, "planned">,
  withData: RunningImage | undefined,
): Promise<ResolvedTag> {
  const { image, recorded, mayPull } = lookup;
  const plan = savedPlan();
  const planned = plannedTriggers(plan, resource, recorded.triggers);
  // A refresh or a destroy deploys nothing, so a registry that refuses must not stop it.
  const followsTag = lookup.followsTag && !isRefreshOrDestroy();
  const tag = await resolveTag(engine, { ...lookup, followsTag, planned }).catch(throwInputError);
  if (tag.warning !== undefined) void pulumi.log.warn(tag.warning);
  const hasMoved = !isDeepStrictEqual(tag.triggers, recorded.triggers);
  if (hasMoved && tag.triggers.includes(pulledMark) && !mayPull)
    void pulumi.log.info(`The tag ${image} has moved. The next \`up\` pulls it.`);
  if (withData !== undefined && followsTag) {
    // A refresh or a saved plan may have recorded the tag's new image already.
    const next = await findImage(engine, recorded.id);
    if (hasMoved || (next !== undefined && !(await isSameImage(engine, next, withData.id))))
      void pulumi.log.warn(upgradeWarning(lookup, withData));
  }
  const mustChange = image === recorded.name && hasUnknownName(plan, resource);
  return mustChange ? { ...tag, triggers: otherThan(recorded.triggers, tag.triggers) } : tag;
}

/** Once an `up` runs, it is too late to name the previous image: the data may have been migrated by then. */
function upgradeWarning(
  { image, setting, recorded, mayPull }: Omit<TagLookup, "planned">,
  { group, id }: RunningImage,
): string {
  const digest = recorded.id === id ? recorded.digest : undefined;
  const running = digest === undefined ? id : `${repositoryOf(image)}@${digest}`;
  return (
    `The tag ${image} has moved, so ${mayPull ? "this" : "the next"} \`up\` replaces ${group}, which has data, with another ` +
    "version. If that version migrates the data, a rollback does not undo it. " +
    (mayPull
      ? `To choose when it upgrades, name a digest in ${setting}.`
      : `To keep the running version, set ${setting} to ${running}.`)
  );
}
