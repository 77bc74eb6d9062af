/** Whether an app's instance stops before its replacement starts, although it has no volume of its own. */
import { imageVolumePaths } from "../cluster/data/imageFolders.ts";
import type { Engine } from "../docker/engine.ts";
import type { App } from "../settings/apps/app.ts";
import { isSameFolder } from "../docker/mounts.ts";

/** `auto`: the instance does if it shares a folder that its image declares with VOLUME, as a database's image does. */
export type StopRule = true | "auto" | undefined;

/** Several instances share their folders anyway, so the program must be made for that. */
export function stopRuleOf(app: App, count: number): StopRule {
  if (app.stopFirst !== undefined) return app.stopFirst || undefined;
  const isSharing = Object.keys({ ...app.sharedVolumes, ...app.hostFolders }).length > 0;
  return isSharing && count === 1 && app.schedule === undefined ? "auto" : undefined;
}

interface WritingContainer {
  /** The ID of its image. */
  readonly image: string;
  /** Where it has writable volumes and host folders. */
  readonly dataFolders: readonly string[];
}

export async function stopsFirst(
  rule: StopRule,
  engine: Engine,
  { image, dataFolders }: WritingContainer,
): Promise<boolean> {
  if (rule !== "auto") return rule === true;
  const ofImage = (await imageVolumePaths(engine, image)) ?? [];
  return ofImage.some((folder) => dataFolders.some((other) => isSameFolder(folder, other)));
}

/** For a container in the state. */
export function recordedStopsFirst(
  rule: StopRule,
  engine: Engine,
  { image, data }: { readonly image: string; readonly data: readonly { readonly path: string }[] },
): Promise<boolean> {
  return stopsFirst(rule, engine, { image, dataFolders: data.map(({ path }) => path) });
}
