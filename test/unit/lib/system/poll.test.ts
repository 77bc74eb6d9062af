import { expect, test, vi } from "vitest";
import { atMostEvery, poll, retry } from "../../../../lib/system/poll.ts";
import { pause } from "../../../../lib/system/run.ts";

function counter() {
  let count = 0;
  return () => ++count;
}

test("poll returns the first accepted result, and repairs only between attempts", async () => {
  const between = vi.fn();
  expect(await poll(counter(), { until: (count) => count === 3, interval: 0, between })).toBe(3);
  expect(between.mock.calls).toEqual([[1], [2]]);
});

test("poll returns the last result at a limit, after at least one attempt", async () => {
  const never = { until: () => false, interval: 0 };
  expect(await poll(counter(), { ...never, attempts: 4 })).toBe(4);
  expect(await poll(counter(), { ...never, timeout: -1 })).toBe(1);
  const began = Date.now();
  await poll(counter(), { ...never, timeout: 30 });
  expect(Date.now() - began).toBeGreaterThanOrEqual(30);
});

test("retry repeats only transient failures, and throws the last one", async () => {
  const failing =
    (...messages: string[]) =>
    () => {
      const message = messages.shift();
      return message === undefined ? Promise.resolve("done") : Promise.reject(new Error(message));
    };
  const isTransient = (error: unknown) => (error as Error).message.startsWith("busy");
  const options = { isTransient, attempts: 3, interval: 0 };
  expect(await retry(failing("busy 1", "busy 2"), options)).toBe("done");
  await expect(retry(failing("busy 1", "busy 2", "busy 3"), options)).rejects.toThrow("busy 3");
  await expect(retry(failing("busy 1", "broken"), options)).rejects.toThrow("broken");
});

test("atMostEvery skips the calls within its interval", async () => {
  const work = vi.fn(() => Promise.resolve());
  const rarely = atMostEvery<string>(60_000, work);
  await rarely("early");
  const often = atMostEvery<string>(1, work);
  await pause(5);
  await often("due");
  expect(work.mock.calls).toEqual([["due"]]);
});
