import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { explainingWait, withoutWaits } from "../../../../lib/output/waits.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

/** @returns each line with the second in which it was said. */
async function saidWithin(seconds: number, reasonsAt: (second: number) => Record<string, string>) {
  const start = Date.now();
  const now = () => (Date.now() - start) / 1000;
  const said: string[] = [];
  const work = new Promise((resolve) => setTimeout(resolve, seconds * 1000 + 1));
  const waiting = explainingWait(
    work,
    () => Object.entries(reasonsAt(now())),
    (line) => said.push(`${now()} ${line}`),
  );
  await vi.advanceTimersByTimeAsync(2 * seconds * 1000);
  await waiting;
  return said;
}

test("a long wait is explained once, and again when its reason changes", async () => {
  const said = await saidWithin(60, (second) => ({ a: second < 30 ? "it starts" : "it fails" }));
  expect(said).toEqual(["8 a: it starts; waiting.", "30 a: it fails; waiting."]);
  expect(withoutWaits(`${said[0]!}\nA note.\n${said[1]!}\n`)).toBe("A note.");
});

test("a series of short waits is silent", async () => {
  const nameAt = (second: number) => `web-${Math.floor(second / 7)}`;
  expect(await saidWithin(60, (second) => ({ [nameAt(second)]: "it starts" }))).toEqual([]);
});

test("many members share a line, and a reason that keeps changing does not flood the log", async () => {
  const said = await saidWithin(20, (second) =>
    Object.fromEntries(["a", "b", "c", "d", "e", "f"].map((name) => [name, `it says\n${second}`])),
  );
  expect(said).toHaveLength(5);
  expect(said[0]).toMatch(/^8 a, b, c, d and 2 more: it says\S*8; waiting\.$/);
});
