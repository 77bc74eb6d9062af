/**
 * An interrupted release outlives Pulumi, and so Pulumi's lock, until it is rolled back. This lock makes others wait
 * for it.
 */
import { existsSync } from "node:fs";
import { withDataLock } from "../../cluster/rollout/leave.ts";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { withLock } from "../../host/lock.mjs";

export function withReleaseLock<T>(labels: Labels, work: () => Promise<T>): Promise<T> {
  return withLock(lockPath(labels, "release"), work);
}

/** For a backup or a restore. The locks are taken in the order in which an `up` takes them. */
export function betweenChanges<T>(labels: Labels, work: () => Promise<T>): Promise<T> {
  return withDataLock(labels, () => withReleaseLock(labels, work));
}

/** Waits until no release of this state runs on this machine. */
export async function awaitRunningRelease(labels: Labels): Promise<void> {
  if (existsSync(lockPath(labels, "release"))) {
    await withReleaseLock(labels, () => Promise.resolve());
  }
}
