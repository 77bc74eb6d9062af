import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import type { ImageContext } from "../../lib/apps/plan/context.ts";
import { planApps } from "../../lib/apps/plan/groupApps.ts";
import { imageResource, imageToPull } from "../../lib/apps/plan/images.ts";
import { pulledMark } from "../../lib/apps/recorded.ts";
import { plannedTriggers, readSavedPlan } from "../../lib/apps/savedPlan.ts";
import { type ResolvedTag, resolveTag } from "../../lib/apps/tags.ts";
import type { Agents } from "../../lib/cluster/plan/agents.ts";
import { onEngine } from "../../lib/docker/scope.ts";
import { pulumiCommand } from "../../lib/host/pulumiCommand.ts";
import { throwInputError } from "../stack/inputError.ts";

/**
 * The apps' part of `reconcile`. Only the pulled image shows whether a moved tag names another image for this platform,
 * and Pulumi must know that before it plans. So an `up` pulls the tags recorded in the state; a preview only queries
 * their registries.
 *
 * @returns the resolved tags, by resource name without the cluster's prefix.
 */
export async function refreshTags(
  context: ImageContext,
  agents: Agents,
  mayPull: boolean,
): Promise<Map<string, ResolvedTag>> {
  const { planFile } = pulumiCommand();
  const savedPlan = planFile === undefined ? undefined : readSavedPlan(planFile);
  const lookups = imagesOnEngines(context, agents).map(async ({ resource, engine, wanted }) => {
    const recorded = context.recordedApps.appImages.get(resource);
    // A new image is pulled by its resource.
    if (recorded === undefined) return [];
    const planned = plannedTriggers(savedPlan, context.nameOf(resource), recorded.triggers);
    const tag = await onEngine(engine, () => resolveTag({ ...wanted, recorded, planned, mayPull }));
    if (
      !mayPull &&
      tag.triggers.includes(pulledMark) &&
      !isDeepStrictEqual(tag.triggers, recorded.triggers)
    ) {
      void pulumi.log.info(`The tag ${wanted.image} has moved. The next \`up\` pulls it.`);
    }
    return [[resource, tag] as const];
  });
  return new Map((await Promise.all(lookups).catch(throwInputError)).flat());
}

/** A Swarm's images are pulled only on the engine of this process. */
function imagesOnEngines(context: ImageContext, { engines, joiners }: Agents) {
  return planApps(context.settings.groups, joiners).flatMap((groupApp) => {
    const wanted = imageToPull(context, groupApp);
    if (wanted === undefined) return [];
    return [...new Set(groupApp.instances.map(({ engine }) => engine))].map((name) => ({
      resource: imageResource(groupApp.group, name),
      engine: engines.find((engine) => engine.name === name),
      wanted,
    }));
  });
}
