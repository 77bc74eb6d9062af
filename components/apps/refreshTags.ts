import type { ComposeContainer } from "../../lib/apps/compose/containers.ts";
import type { AppContext, ImageContext } from "../../lib/apps/plan/context.ts";
import { planApps } from "../../lib/apps/plan/groupApps.ts";
import { imageResource, imageToPull, runningWithData } from "../../lib/apps/plan/images.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { findImage } from "../../lib/docker/images/pull.ts";
import { ignoredTagWarning, type ResolvedTag } from "../../lib/docker/images/tags.ts";
import type { Agents } from "../../lib/cluster/plan/agents.ts";
import { refreshTag } from "../stack/refreshTag.ts";

/**
 * The apps' part of `reconcile`.
 *
 * @returns the resolved tags, by resource name without the cluster's prefix.
 */
export async function refreshTags(
  context: ImageContext,
  agents: Agents,
  mayPull: boolean,
): Promise<Map<string, ResolvedTag>> {
  const lookups = imagesOnEngines(context, agents).map(async ({ groupApp, engine, wanted }) => {
    const resource = imageResource(groupApp.group, engine.name);
    const withData = runningWithData(context, groupApp, engine.name);
    const recorded =
      context.recordedApps.appImages.get(resource) ??
      (withData && { ...withData, name: wanted.image, triggers: [] });
    // A new image is pulled by its resource.
    if (recorded === undefined) return [];
    const lookup = { ...wanted, recorded, mayPull };
    const tag = await refreshTag(engine, context.nameOf(resource), lookup, withData);
    return [[resource, tag] as const];
  });
  return new Map((await Promise.all(lookups)).flat());
}

/** @param imported Compose's containers by group, which have the previous images until the first `up`. */
export async function ignoredTagWarnings(
  context: AppContext,
  imported: ReadonlyMap<string, readonly ComposeContainer[]>,
): Promise<string[]> {
  const warnings = context.apps.map(async (app) => {
    const wanted = imageToPull(context, app);
    const digest = wanted?.image.split("@")[1];
    if (!wanted?.followsTag || digest === undefined) return [];
    const recorded = context.recordedApps.appImages.get(
      imageResource(app.group, app.instances[0]!.engine),
    );
    const [container] = imported.get(app.group) ?? [];
    if (recorded || !container) return ignoredTagWarning(wanted, recorded?.name) ?? [];
    const { Image: id, Config } = container.inspected;
    if ((await findImage(container.engine, wanted.image))?.Id !== id) return [];
    return ignoredTagWarning(wanted, `${Config.Image}@${digest}`) ?? [];
  });
  return (await Promise.all(warnings)).flat();
}

/** A Swarm's images are pulled only on its manager. */
function imagesOnEngines(context: ImageContext, { joiners }: Agents) {
  return planApps(context.settings.groups, joiners).flatMap((groupApp) => {
    const wanted = imageToPull(context, groupApp);
    if (wanted === undefined) return [];
    return [...new Set(groupApp.instances.map(({ engine }) => engine))].map((name) => ({
      groupApp,
      engine: engineNamed(context.engines, name),
      wanted,
    }));
  });
}
