/**
 * A container that exits soon after each start is running at one moment, and restarting at the next. What the program
 * declares must not depend on that moment, or the saved plan that repairs the container could not be applied.
 */
import type { FoundContainer, InspectedContainer, Inventory } from "../../docker/found.ts";
import { requestIfExists } from "../../docker/requests.ts";
import { isBackedOff } from "../../docker/restarts.ts";
import { forEachParallel } from "../../host/run.ts";

const maxConcurrentRequests = 16;

/** The inventory, in which such containers are restarting also during their short runs. */
export async function withCrashLoopsDown(inventory: Inventory): Promise<Inventory> {
  const looping = new Set<FoundContainer>();
  const young = inventory.containers.filter(({ hasJustStarted }) => hasJustStarted);
  await forEachParallel(young, maxConcurrentRequests, async (container) => {
    if (await isLooping(container)) looping.add(container);
  });
  const containers = inventory.containers.map((container) =>
    looping.has(container) ? { ...container, isRunning: false, state: "restarting" } : container,
  );
  return { ...inventory, containers };
}

async function isLooping({ engine, id }: FoundContainer): Promise<boolean> {
  const found = await requestIfExists(engine, { method: "GET", path: `/containers/${id}/json` });
  if (found === undefined) return false;
  const { State, RestartCount } = found as InspectedContainer;
  return isBackedOff({
    isRestarting: State.Status === "restarting",
    restarts: RestartCount,
    delay: Date.parse(State.StartedAt) - Date.parse(State.FinishedAt),
  });
}
