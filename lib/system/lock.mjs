import { randomUUID } from "node:crypto";
import { link, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { startTimeOf } from "./startTime.mjs";

/**
 * Runs a task while holding a lock that only one process can hold. The lock of a process that died is taken over.
 *
 * @template T
 * @param {string} path the lock's file
 * @param {() => Promise<T>} task
 * @param {{ isQuiet?: boolean }} [options] whether to wait without a message; default: no
 * @returns {Promise<T>}
 */
export async function withLock(path, task, { isQuiet = false } = {}) {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  let suppressNotice = isQuiet;
  while (!(await tryAcquire(path))) {
    const owner = await readOwner(path);
    if (owner !== undefined && startTimeOf(owner.pid) !== owner.born) {
      await removeStaleLock(path, owner);
      continue;
    }
    if (owner !== undefined && !suppressNotice) {
      console.error(`waiting for another run (process ${owner.pid})`);
      suppressNotice = true;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  try {
    return await task();
  } finally {
    await rm(path, { force: true });
  }
}

/** @param {string} path */
async function tryAcquire(path) {
  // The file is linked into place with its content, so that the lock never exists without an owner.
  const tempFile = `${path}.${randomUUID()}`;
  await writeFile(tempFile, JSON.stringify({ pid: process.pid, born: startTimeOf(process.pid) }));
  try {
    await link(tempFile, path);
    return true;
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === "EEXIST") return false;
    throw error;
  } finally {
    await rm(tempFile, { force: true });
  }
}

/** @typedef {{ pid: number, born: string }} LockOwner */

/** @param {string} path */
async function readOwner(path) {
  // The file is missing if the lock was just released.
  const text = await readFile(path, "utf8").catch(() => undefined);
  return text === undefined ? undefined : /** @type {LockOwner} */ (JSON.parse(text));
}

/**
 * Several processes may find the lock stale, and one may have acquired it before another removes it. So they take turns
 * under a second lock, and check the owner again.
 *
 * @param {string} path
 * @param {LockOwner} deadOwner
 */
async function removeStaleLock(path, deadOwner) {
  const remove = async () => {
    const owner = await readOwner(path);
    if (owner?.pid === deadOwner.pid && owner.born === deadOwner.born) await rm(path);
  };
  await withLock(`${path}.takeover`, remove, { isQuiet: true });
}
