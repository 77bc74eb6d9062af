/**
 * An interrupted release outlives Pulumi, and so Pulumi's lock, until it is rolled back. This lock makes others wait
 * for it.
 */
import { existsSync } from "node:fs";
import { lockData } from "../../cluster/data/dataLock.ts";
import type { Engine } from "../../docker/engine.ts";
import { printNote } from "../../host/printable.ts";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { withLock } from "../../host/lock.mjs";

export function withReleaseLock<T>(labels: Labels, work: () => Promise<T>): Promise<T> {
  return withLock(lockPath(labels, "release"), work);
}

/** For a backup or a restore. The locks are taken in the order in which an `up` takes them. */
export async function betweenChanges<T>(
  { engine, labels, purpose }: { engine: Engine; labels: Labels; purpose: "backup" | "restore" },
  work: () => Promise<T>,
): Promise<T> {
  const unlock = await lockData({ engine, labels, onWait: printNote }, purpose);
  try {
    return await withReleaseLock(labels, work);
  } finally {
    await unlock();
  }
}

/** Waits until no release of this state runs on this machine. */
export async function awaitRunningRelease(labels: Labels): Promise<void> {
  if (existsSync(lockPath(labels, "release"))) {
    await withReleaseLock(labels, () => Promise.resolve());
  }
}
