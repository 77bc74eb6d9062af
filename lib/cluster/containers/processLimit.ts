/** Limits the number of processes in a member's container, for which the Docker provider has no input. */
import { engineRetries, ignoreEngineError } from "../../docker/api.ts";
import type { Engine } from "../../docker/engine.ts";
import { lacksLimit } from "../../docker/engineInfo.ts";
import { requestIgnoringGone } from "../../docker/requests.ts";
import { retry } from "../../system/poll.ts";
import { processLimit } from "./description.ts";
import { logsOfExited } from "./lifecycle.ts";

/** @throws Error if the engine keeps refusing, with the tail of the container's log if the container has exited. */
export async function limitProcesses(engine: Engine, container: string): Promise<void> {
  const path = `/containers/${container}/update`;
  const update = async () => {
    try {
      await requestIgnoringGone(engine, {
        method: "POST",
        path,
        body: { PidsLimit: processLimit },
      });
    } catch (error) {
      // An engine ignores the other limits that it lacks, but fails to update this one.
      if (!(await lacksLimit(engine, "PidsLimit").catch(ignoreEngineError))) throw error;
    }
  };
  try {
    await retry(update, engineRetries);
  } catch (error) {
    const reason = (error as Error).message + (await logsOfExited(engine, [container]));
    throw new Error(`${container} has no process limit yet: ${reason}`, { cause: error });
  }
}
