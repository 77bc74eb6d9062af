/**
 * A claim on the data lock is an empty volume, which every helper container of its holder mounts. The engine creates no
 * such container once the volume is gone, and removes no volume that a container has. So whoever has removed a claim
 * knows that its holder cannot reach the data again, wherever that process has stalled.
 */
import { ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { findContainers } from "../../docker/inventory.ts";
import { removeIfExists, requestIfExists } from "../../docker/requests.ts";

export interface Claim {
  /** What a helper container must mount. */
  readonly mounts: readonly object[];
  /**
   * For the requests that the mount does not guard.
   *
   * @throws UserError if the claim was removed.
   */
  readonly confirm: () => Promise<void>;
}

/** Docker creates a volume that a mount lacks. It reads the options only then, and refuses this one. */
export function mountIfExists(volume: string, target: string): object {
  const DriverConfig = { Name: "local", Options: { "must-exist": volume } };
  return { Type: "volume", Source: volume, Target: target, VolumeOptions: { DriverConfig } };
}

/** Milliseconds. The engine removes no container while a `docker cp` of it is open. */
const removalTimeout = 15_000;

/** Removes a claim with its containers, and returns whether it is gone. */
export async function revokeClaim(engine: Engine, name: string): Promise<boolean> {
  const remove = async () => {
    for (const { id } of await findContainers(engine, { volume: [name] })) {
      const path = `/containers/${id}?force=1`;
      await requestIfExists(engine, { method: "DELETE", path, timeout: removalTimeout });
    }
    await removeIfExists(engine, `/volumes/${name}`);
    return true;
  };
  return (await remove().catch(ignoreEngineError)) ?? false;
}
