import type { ComposeContainer } from "../../lib/apps/compose/containers.ts";
import type { AppContext, ImageContext } from "../../lib/apps/plan/context.ts";
import { enginesWith, planApps } from "../../lib/apps/plan/groupApps.ts";
import { imageResource, imageToPull, runningWithData } from "../../lib/apps/plan/images.ts";
import { findImage } from "../../lib/docker/images/pull.ts";
import type { ResolvedTag } from "../../lib/docker/images/tags.ts";
import type { Agents } from "../../lib/cluster/plan/agents.ts";
import { checkPin, refreshTag } from "../planning/images/refreshTag.ts";

/**
 * The apps' part of `reconcile`.
 *
 * @returns the resolved tags, by resource name.
 */
export async function refreshTags(
  context: ImageContext,
  agents: Agents,
  mayPull: boolean,
): Promise<Map<string, ResolvedTag>> {
  const lookups = imagesOnEngines(context, agents).map(async ({ groupApp, engine, wanted }) => {
    const resource = context.nameOf(imageResource(groupApp.group, engine.name));
    const withData = runningWithData(context, groupApp, engine.name);
    const recorded =
      context.recordedApps.appImages.get(resource) ??
      (withData && { ...withData, name: wanted.image, triggers: [] });
    // A new image is pulled by its resource.
    if (recorded === undefined) return [];
    const lookup = { ...wanted, recorded, mayPull };
    const tag = await refreshTag(engine, resource, lookup, withData);
    return [[resource, tag] as const];
  });
  return new Map((await Promise.all(lookups)).flat());
}

/** @param imported Compose's containers by group, which have the previous images until the first `up`. */
export async function checkPinnedTags(
  context: AppContext,
  imported: ReadonlyMap<string, readonly ComposeContainer[]>,
): Promise<void> {
  const engine = context.generations.isOffline ? undefined : context.engines[0];
  for (const app of context.apps) {
    const wanted = imageToPull(context, app);
    const digest = wanted?.image.split("@")[1];
    if (!wanted?.followsTag || digest === undefined) continue;
    const resource = context.nameOf(imageResource(app.group, app.instances[0]!.engine));
    const recorded = context.recordedApps.appImages.get(resource);
    const [container] = imported.get(app.group) ?? [];
    if (recorded || !container) await checkPin(engine, wanted, recorded?.name);
    else if ((await findImage(container.engine, wanted.image))?.Id === container.inspected.Image)
      await checkPin(engine, wanted, `${container.inspected.Config.Image}@${digest}`);
  }
}

/** A Swarm's images are pulled only on its manager. */
function imagesOnEngines(context: ImageContext, { joiners }: Agents) {
  return planApps(context.settings.groups, joiners).flatMap((groupApp) => {
    const wanted = imageToPull(context, groupApp);
    if (wanted === undefined) return [];
    return enginesWith([groupApp], context.engines).map((engine) => ({ groupApp, engine, wanted }));
  });
}
