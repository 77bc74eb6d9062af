import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate, setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import { withLock } from "../../../../lib/system/lock.mjs";
import { randomNumbers } from "../../../support/random.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

/** A lock whose owner has died, and whose pid now belongs to this process. */
function staleLock(folder: string): string {
  const lock = join(folder, "lock");
  writeFileSync(lock, JSON.stringify({ pid: process.pid, born: "an earlier boot" }));
  return lock;
}

test("a lock is not held by a process that reuses the pid of a dead one", async () => {
  const lock = staleLock(temporaryFolder());
  expect(await withLock(lock, () => Promise.resolve("done"))).toBe("done");
});

test.each([1, 2, 3])(
  "only one of many takes over a stale lock at a time: seed %i",
  async (seed) => {
    const random = randomNumbers(seed);
    const folder = temporaryFolder();
    const lock = staleLock(folder);
    let holders = 0;
    const hold = async () => {
      const count = ++holders;
      await setTimeout(10);
      holders--;
      return count;
    };
    const contend = async () => {
      for (let turns = Math.floor(random() * 20); turns > 0; turns--) await setImmediate();
      return await withLock(lock, hold, { isQuiet: true });
    };
    const counts = await Promise.all(Array.from({ length: 10 }, contend));
    expect(Math.max(...counts)).toBe(1);
    expect(readdirSync(folder)).toEqual([]);
  },
);
