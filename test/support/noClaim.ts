import type { Claim } from "../../lib/cluster/data/claim.ts";

/** For a test that runs a backup or a restore without the lock. */
export const noClaim: Claim = { mounts: [], confirm: () => Promise.resolve() };
