/** Limits the number of processes in a member's container, for which the Docker provider has no input. */
import { EngineError, ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { lacksLimit } from "../../docker/engineInfo.ts";
import { inspect } from "../../docker/inventory.ts";
import { mapParallel } from "../../system/run.ts";
import { logsOfExited } from "./lifecycle.ts";

export interface ProcessLimitsInput {
  /** Container IDs or names. */
  readonly containers: readonly string[];
  readonly limit: number;
  /** Not used: a change makes Pulumi set the limits again. */
  readonly generation?: string;
}

const maxParallelUpdates = 8;

/** @throws Error with the tail of the container's log if the container has exited. */
export async function limitProcesses(
  engine: Engine,
  { containers, limit }: ProcessLimitsInput,
): Promise<void> {
  await mapParallel(containers, maxParallelUpdates, async (container) => {
    // An update costs much more, since it starts the container runtime.
    if ((await inspect(engine, container)).HostConfig.PidsLimit === limit) return;
    const path = `/containers/${container}/update`;
    try {
      await engine.client.request({ method: "POST", path, body: { PidsLimit: limit } });
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      // An engine ignores the other limits that it lacks, but fails to update this one.
      if (await lacksLimit(engine, "PidsLimit").catch(ignoreEngineError)) return;
      throw new Error(error.message + (await logsOfExited(engine, [container])), { cause: error });
    }
  });
}
