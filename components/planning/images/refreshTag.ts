import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import type { Engine } from "../../../lib/docker/engine.ts";
import { resolveWithData, type RunningImage } from "../../../lib/docker/images/runningImage.ts";
import { hasUnknownName, plannedTriggers } from "../../../lib/docker/images/savedPlan.ts";
import {
  checkPinnedTag,
  isImmutable,
  otherThan,
  pulledMark,
  type ResolvedTag,
  resolveTag,
  type TagLookup,
} from "../../../lib/docker/images/tags.ts";
import { throwInputError } from "../../runtime/inputError.ts";
import { isRefreshOrDestroy, savedPlan } from "../../runtime/runMode.ts";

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
  const inRun = { ...lookup, followsTag, planned };
  const tag = await (
    withData && !isImmutable(image)
      ? resolveWithData(engine, inRun, withData)
      : resolveTag(engine, inRun)
  ).catch(throwInputError);
  if (tag.warning !== undefined) void pulumi.log.warn(tag.warning);
  const hasMoved = !isDeepStrictEqual(tag.triggers, recorded.triggers);
  if (hasMoved && tag.triggers.includes(pulledMark) && !mayPull)
    void pulumi.log.info(`The tag ${image} has moved. The next \`up\` pulls it.`);
  const mustChange = image === recorded.name && hasUnknownName(plan, resource);
  return mustChange ? { ...tag, triggers: otherThan(recorded.triggers, tag.triggers) } : tag;
}

/** Applies {@link checkPinnedTag} to a run. */
export async function checkPin(...args: Parameters<typeof checkPinnedTag>): Promise<void> {
  if (isRefreshOrDestroy()) return;
  const warning = await checkPinnedTag(...args).catch(throwInputError);
  if (warning !== undefined) void pulumi.log.warn(warning);
}
