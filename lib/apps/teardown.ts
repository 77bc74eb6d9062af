import { recordLastUse } from "../cluster/data/lastUse.ts";
import { migrateAnonymousVolumes } from "../migrations/anonymousData.ts";
import { refuseBlockingContainers, type TeardownInput } from "../cluster/teardown/teardown.ts";
import { betweenChanges } from "./release/lock.ts";

/** Set by `npm stop`, which does the same as {@link prepareDestroy} before it calls Pulumi, and has options for it. */
export const preparedVariable = "SERF_DESTROY_PREPARED";

/**
 * The first step of a destroy: waits for a running backup or release, and saves what Docker would delete with the
 * containers: data, and the knowledge of who has used it.
 *
 * @throws UserError if a container that Pulumi does not manage would make the destroy fail halfway.
 */
export async function prepareDestroy(input: TeardownInput): Promise<void> {
  const { labels, engines } = input;
  if (process.env[preparedVariable]) return;
  await betweenChanges({ engines, labels, purpose: "destroy" }, async () => {
    await refuseBlockingContainers(input);
    await Promise.all(engines.map((engine) => migrateAnonymousVolumes(engine, labels)));
    await Promise.all(engines.map((engine) => recordLastUse(engine, labels)));
  });
}
