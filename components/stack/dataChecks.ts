/** Applies `lib/cluster/data/dataGuard.ts` to a run. A refresh and a destroy start nothing, and so are not checked. */
import * as pulumi from "@pulumi/pulumi";
import {
  dataLosses,
  type InstanceData,
  leftBehindWarnings,
} from "../../lib/cluster/data/dataGuard.ts";
import { imageVolumePaths, uncoveredWarnings } from "../../lib/cluster/data/imageFolders.ts";
import { laterRefusals } from "../../lib/cluster/data/laterRefusals.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { runError } from "./inputError.ts";
import { warn } from "./preflight.ts";
import { isRefreshOrDestroy, isUnitTest } from "./runMode.ts";

/**
 * Refuses what follows from the settings alone, before any resource is declared.
 *
 * @param warnings the caller's own, which are printed if nothing is refused.
 */
export function checkData(
  instances: readonly InstanceData[],
  warnings: readonly string[] = [],
): void {
  if (isRefreshOrDestroy()) return;
  const losses = new Set(instances.flatMap((instance) => dataLosses(instance)));
  if (losses.size > 0) throw new pulumi.RunError([...losses].join("\n"));
  warn([...new Set(instances.flatMap((instance) => leftBehindWarnings(instance))), ...warnings]);
}

/**
 * Checks the members of one workload against the folders in which its image keeps data, if the engine has that image.
 * Whatever replaces a member must wait for this.
 */
export async function checkImageFolders(
  engine: Engine,
  image: string,
  members: readonly InstanceData[],
): Promise<void> {
  if (members[0] === undefined || isUnitTest() || isRefreshOrDestroy()) return;
  const folders = (await imageVolumePaths(engine, image)) ?? [];
  const imageData = { folders, mounts: [] };
  refuseLosses(members.flatMap((member) => dataLosses(member, imageData)));
  warn([
    ...uncoveredWarnings(members[0], folders),
    ...members.flatMap((member) => laterRefusals(member, imageData)),
  ]);
}

/** Refuses losses that depend on an image. */
export function refuseLosses(losses: readonly string[]): void {
  if (losses.length > 0 && !isRefreshOrDestroy()) throw runError([...new Set(losses)].join("\n"));
}
