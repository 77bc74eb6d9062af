import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { awaitBackup, lockData } from "../../../../../lib/cluster/data/dataLock.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";

const sleep = (time: number) => new Promise<void>((done) => setTimeout(done, time));

vi.mock("../../../../../lib/host/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (time: number) => new Promise<void>((done) => setTimeout(done, time)),
}));
vi.mock(import("../../../../../lib/docker/engineInfo.ts"), () => ({
  engineTime: () => Promise.resolve(Date.now()),
}));

let engine: FakeEngine;
const onWait = vi.fn();
const lock = (stack = "test") => ({ engine, labels: labelsOf("serf", stack), onWait });

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "setInterval", "clearInterval", "Date"] });
  engine = new FakeEngine();
  onWait.mockClear();
});
afterEach(() => void vi.useRealTimers());

/** Leaves a claim as a process would that has been killed. */
async function abandon(labels: object): Promise<void> {
  const unlock = await lockData(lock(), "backup");
  const [claim] = engine.volumes;
  await unlock();
  const volume = engine.addVolume(claim!.name, { ...claim!.labels, ...labels });
  volume.createdAt = new Date().toISOString();
}

test("one holds the lock at a time, however long it does, and all get it", async () => {
  const random = randomNumbers(1);
  const holders: number[] = [];
  let holding = 0;
  const all = Array.from({ length: 12 }, async () => {
    await sleep(Math.floor(random() * 2) * 1000);
    const unlock = await lockData(lock(), "up");
    holders.push(++holding);
    await sleep(random() * 100_000);
    holding--;
    await unlock();
  });
  await vi.advanceTimersByTimeAsync(1_300_000);
  await Promise.all(all);
  expect([holders, engine.volumes]).toEqual([Array(12).fill(1), []]);
});

test("a claim that could not be withdrawn does not make its own process wait", async () => {
  const unlock = await lockData(lock(), "backup");
  const request = engine.client.request.bind(engine.client);
  let failures = 1;
  vi.spyOn(engine.client, "request").mockImplementation(async (sent) =>
    sent.method === "DELETE" && failures-- > 0 ? refusal(500, "busy")(sent) : await request(sent),
  );
  const locked = vi.fn((unlock: () => Promise<void>) => unlock());
  void lockData(lock(), "up").then(locked);
  await vi.advanceTimersByTimeAsync(3000);
  await unlock();
  await vi.advanceTimersByTimeAsync(3000);
  expect([failures < 1, locked.mock.calls.length, engine.volumes]).toEqual([true, 1, []]);
});

test("a holder renews its claim, so that other machines see that it lives", async () => {
  const unlock = await lockData(lock(), "backup");
  const [before] = engine.volumes;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(engine.volumes).toHaveLength(1);
  expect(engine.volumes[0]!.name).not.toBe(before!.name);
  await unlock();
});

test("the claim of a killed process of this machine does not count", async () => {
  await abandon({ "serf.lock.start": "another process" });
  await (
    await lockData(lock(), "up")
  )();
  expect([engine.volumes, onWait.mock.calls]).toEqual([[], []]);
});

test("that of another machine counts for a minute", async () => {
  await abandon({ "serf.lock.host": "cron\nhost" });
  const locked = vi.fn((unlock: () => Promise<void>) => unlock());
  void lockData(lock(), "up").then(locked);
  await vi.advanceTimersByTimeAsync(59_000);
  expect(locked).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(3000);
  expect(locked).toHaveBeenCalled();
  expect(onWait.mock.calls).toEqual([
    ["Waiting for the backup of this stack that runs on cron\\nhost."],
  ]);
});

test("a preview waits for a backup of its stack only, and changes nothing", async () => {
  const unlocks = [await lockData(lock(), "up"), await lockData(lock("other"), "backup")];
  const { changes } = engine;
  await awaitBackup(lock(), false);
  const hasEnded = vi.fn();
  void awaitBackup(lock("other"), false).then(hasEnded);
  await vi.advanceTimersByTimeAsync(5000);
  expect([hasEnded.mock.calls, engine.changes]).toEqual([[], changes]);
  for (const unlock of unlocks) await unlock();
  await vi.advanceTimersByTimeAsync(2000);
  expect(hasEnded).toHaveBeenCalled();
});
