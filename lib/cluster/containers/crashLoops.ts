/**
 * A container that exits soon after each start is running at one moment, and restarting at the next. What the program
 * declares must not depend on that moment, or the saved plan that repairs the container could not be applied.
 */
import type { FoundContainer, InspectedContainer, Inventory } from "../../docker/found.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { isBackedOff } from "../../docker/restarts.ts";
import { mapParallel } from "../../system/run.ts";

const maxConcurrentRequests = 16;

/** The inventory, in which such containers are restarting also during their short runs, and have their ports also between them. */
export async function withCrashLoopsDown(inventory: Inventory): Promise<Inventory> {
  return { ...inventory, containers: await markCrashLoops(inventory.containers) };
}

/** The same for a list of containers. */
export function markCrashLoops(containers: readonly FoundContainer[]): Promise<FoundContainer[]> {
  return mapParallel(containers, maxConcurrentRequests, downIfLooping);
}

async function downIfLooping(container: FoundContainer): Promise<FoundContainer> {
  const { engine, id, state, hasJustStarted } = container;
  if (state !== "restarting" && !hasJustStarted) return container;
  const found = await inspectIfExists(engine, id);
  if (found === undefined || (state !== "restarting" && !isLooping(found))) return container;
  return { ...container, isRunning: false, state: "restarting", published: configuredPorts(found) };
}

function isLooping({ State, RestartCount }: InspectedContainer): boolean {
  return isBackedOff({
    isRestarting: State.Status === "restarting",
    restarts: RestartCount,
    delay: Date.parse(State.StartedAt) - Date.parse(State.FinishedAt),
  });
}

/** Docker lists no ports between two runs, but the next run may bind them before the preflight tests them. */
function configuredPorts({ HostConfig }: InspectedContainer): string[] {
  return Object.entries(HostConfig.PortBindings ?? {}).flatMap(([target, bindings]) => {
    const [, protocol = "tcp"] = target.split("/");
    return (bindings ?? []).map(
      ({ HostIp, HostPort }) => `${HostIp || "0.0.0.0"}:${HostPort}/${protocol}`,
    );
  });
}
