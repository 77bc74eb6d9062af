import { randomUUID } from "node:crypto";
import { link, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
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
 * Two processes may find the lock stale, and one may have reacquired it before the other removes it. So the file is
 * renamed to a unique name and checked again.
 *
 * @param {string} path
 * @param {LockOwner} deadOwner
 */
async function removeStaleLock(path, deadOwner) {
  const movedFile = `${path}.${randomUUID()}`;
  try {
    await rename(path, movedFile);
  } catch {
    return;
  }
  const currentOwner = await readOwner(movedFile);
  if (currentOwner?.pid === deadOwner.pid && currentOwner.born === deadOwner.born)
    await rm(movedFile, { force: true });
  else await rename(movedFile, path);
}
