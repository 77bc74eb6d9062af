/**
 * An interrupted release outlives Pulumi, and so Pulumi's lock, until it is rolled back. This lock makes others wait
 * for it.
 */
import { existsSync } from "node:fs";
import type { Claim } from "../../cluster/data/claim.ts";
import { withDataLock } from "../../cluster/data/dataLock.ts";
import type { Engines } from "../../docker/engine.ts";
import { printNote } from "../../output/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { withLock } from "../../system/lock.mjs";

export function withReleaseLock<T>(labels: Labels, work: () => Promise<T>): Promise<T> {
  return withLock(lockPath(labels, "release"), work);
}

type Purpose = "backup" | "restore" | "destroy";

/** For a backup, a restore or a destroy. No release can begin meanwhile, since an `up` needs the same lock. */
export function betweenChanges<T>(
  { engines, labels, purpose }: { engines: Engines; labels: Labels; purpose: Purpose },
  work: (claim: Claim) => Promise<T>,
): Promise<T> {
  return withDataLock({ engines, labels, onWait: printNote }, purpose, async (claim) => {
    await awaitRunningRelease(labels);
    return await work(claim);
  });
}

/** Waits until no release of this state runs on this machine. */
export async function awaitRunningRelease(labels: Labels): Promise<void> {
  if (existsSync(lockPath(labels, "release"))) {
    await withReleaseLock(labels, () => Promise.resolve());
  }
}
