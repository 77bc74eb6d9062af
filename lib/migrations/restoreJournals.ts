/** What a restore of state format 8 leaves behind if it is killed. */
import { ignoreRemoved } from "../docker/api.ts";
import { setRestartPolicy } from "../docker/containerChanges.ts";
import type { Engine } from "../docker/engine.ts";
import type { FoundContainer } from "../docker/found.ts";
import { findContainers } from "../docker/inventory.ts";
import { copierLabel } from "../naming/labels.ts";

/** Its helper containers have no claim with which they would have been removed. */
export function findCopiers(engine: Engine, volumes: readonly string[]): Promise<FoundContainer[]> {
  return findContainers(engine, { label: [copierLabel], volume: volumes });
}

/** It has turned off the restart policy of the volumes' users, and noted that in its journal. */
export async function restoreRestartPolicy(
  engine: Engine,
  { id, restartsAlways }: { readonly id: string; readonly restartsAlways?: boolean },
): Promise<void> {
  if (restartsAlways) await setRestartPolicy(engine, id, "always").catch(ignoreRemoved);
}
