import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import {
  awaitBackup,
  type HeldLock,
  lockData,
  withDataLock,
} from "../../../../../lib/cluster/data/dataLock.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine, type FakeVolume, refusal } from "../../../support/fakeEngine.ts";

const sleep = (time: number) => new Promise<void>((done) => setTimeout(done, time));

vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (time: number) => new Promise<void>((done) => setTimeout(done, time)),
}));
vi.mock(import("../../../../../lib/docker/engineInfo.ts"), () => ({
  engineTime: () => Promise.resolve(Date.now()),
}));

let engine: FakeEngine;
const onWait = vi.fn();
const lock = (stack = "test") => ({
  engines: [engine] as const,
  labels: labelsOf("serf", stack),
  onWait,
});

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "setInterval", "clearInterval", "Date"] });
  engine = new FakeEngine();
  onWait.mockClear();
});
afterEach(() => void vi.useRealTimers());

/** Leaves a claim as a process would that has been killed. */
async function abandon(labels: object): Promise<void> {
  const { release: unlock } = await lockData(lock(), "backup");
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
    const { release: unlock } = await lockData(lock(), "up");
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
  const { release: unlock } = await lockData(lock(), "backup");
  const request = engine.client.request.bind(engine.client);
  let failures = 1;
  vi.spyOn(engine.client, "request").mockImplementation(async (sent) =>
    sent.method === "DELETE" && failures-- > 0 ? refusal(500, "busy")(sent) : await request(sent),
  );
  const locked = vi.fn(({ release }: HeldLock) => release());
  void lockData(lock(), "up").then(locked);
  await vi.advanceTimersByTimeAsync(3000);
  await unlock();
  await vi.advanceTimersByTimeAsync(3000);
  expect([failures < 1, locked.mock.calls.length, engine.volumes]).toEqual([true, 1, []]);
});

/** Makes the claims look like those of another machine. */
function moveAway(): void {
  for (const volume of engine.volumes) {
    Object.assign(volume.labels, { "serf.lock.host": "other" });
    volume.createdAt ??= new Date().toISOString();
  }
}

test("a holder on another machine keeps its claim for as long as it renews it", async () => {
  const held = await lockData(lock(), "backup");
  moveAway();
  const locked = vi.fn(({ release }: HeldLock) => release());
  const waiting = lockData(lock(), "up").then(locked);
  for (let second = 0; second < 200; second++) {
    await vi.advanceTimersByTimeAsync(1000);
    moveAway();
  }
  await held.confirm();
  expect([locked.mock.calls, engine.volumes.length]).toEqual([[], 2]);
  await held.release();
  await vi.advanceTimersByTimeAsync(2000);
  await waiting;
});

test("a holder whose claim is removed is told, and does not come back", async () => {
  const onLoss = vi.fn();
  const work = withDataLock({ ...lock(), onLoss }, "restore", async () => {
    engine.volumes = [];
    await vi.advanceTimersByTimeAsync(30_000);
    expect([onLoss.mock.calls.length, engine.volumes]).toEqual([1, []]);
    throw new Error("no such container");
  });
  await expect(work).rejects.toThrow("This restore has lost the stack's lock");
  expect(onLoss).toHaveBeenCalledOnce();
});

test("a successor has the lock only when the helpers on all engines are gone", async () => {
  await abandon({ "serf.lock.start": "another process", "serf.lock.host": "other" });
  const far = new FakeEngine("far");
  const [{ name, labels }] = engine.volumes as [FakeVolume];
  far.addVolume(name, labels);
  for (const each of [engine, far]) each.addContainer("helper", { volumes: { "/claim": name } });
  far.answers["DELETE /containers/helper"] = refusal(409, "removal is in progress");
  const locked = vi.fn(({ release }: HeldLock) => release());
  void lockData({ ...lock(), engines: [engine, far] }, "up").then(locked);
  await vi.advanceTimersByTimeAsync(200_000);
  expect(locked).not.toHaveBeenCalled();
  Reflect.deleteProperty(far.answers, "DELETE /containers/helper");
  await vi.advanceTimersByTimeAsync(2000);
  expect(locked).toHaveBeenCalled();
  expect([engine, far].flatMap(({ containers, volumes }) => [...containers, ...volumes])).toEqual(
    [],
  );
});

test("a Mac does not take the claim of another Mac with its name for that of a killed process", async () => {
  vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
  onTestFinished(() => void vi.restoreAllMocks());
  await abandon({ "serf.lock.pid": String(2 ** 30) });
  const locked = vi.fn(({ release }: HeldLock) => release());
  void lockData(lock(), "up").then(locked);
  await vi.advanceTimersByTimeAsync(59_000);
  expect(locked).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(3000);
  expect(locked).toHaveBeenCalled();
});

test("a backup waits for a destroy, but its preview and an `up` do not", async () => {
  const { release } = await lockData(lock(), "destroy");
  await awaitBackup(lock());
  await withDataLock(lock(), "up", () => Promise.resolve());
  const backUp = vi.fn(() => Promise.resolve());
  void withDataLock(lock(), "backup", backUp);
  await vi.advanceTimersByTimeAsync(5000);
  expect(backUp).not.toHaveBeenCalled();
  await release();
  await vi.advanceTimersByTimeAsync(2000);
  expect(backUp).toHaveBeenCalled();
});

test.runIf(process.platform === "linux")(
  "the claim of a killed process of this machine does not count",
  async () => {
    await abandon({ "serf.lock.start": "another process" });
    await (await lockData(lock(), "up")).release();
    expect([engine.volumes, onWait.mock.calls]).toEqual([[], []]);
  },
);

test("that of a process that is suspended on this machine counts for a minute", async () => {
  await abandon({});
  const locked = vi.fn(({ release }: HeldLock) => release());
  void lockData(lock(), "up").then(locked);
  await vi.advanceTimersByTimeAsync(59_000);
  expect(locked).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(3000);
  expect(locked).toHaveBeenCalled();
});

test("that of another machine counts for a minute", async () => {
  await abandon({ "serf.lock.host": "cron\nhost" });
  const locked = vi.fn(({ release }: HeldLock) => release());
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
  await awaitBackup(lock());
  const hasEnded = vi.fn();
  void awaitBackup(lock("other")).then(hasEnded);
  await vi.advanceTimersByTimeAsync(5000);
  expect([hasEnded.mock.calls, engine.changes]).toEqual([[], changes]);
  for (const { release } of unlocks) await release();
  await vi.advanceTimersByTimeAsync(2000);
  expect(hasEnded).toHaveBeenCalled();
});
