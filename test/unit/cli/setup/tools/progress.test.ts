import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { during, progress } from "../../../../../cli/setup/tools/progress.ts";

test.each([
  [3_000, undefined, "3 s"],
  [30_000, 0.04, "4 %"],
  [30_000, 0.5, "50 %, about 30 s left"],
  [100_000, 0.336, "33 %, about 3 min 20 s left"],
  [60_000, 0.5, "50 %, about 1 min left"],
])("after %i ms with %s done a step says %s", (passed, done, text) => {
  expect(progress(passed, done)).toBe(text);
});

describe("a task", () => {
  const { isTTY, columns } = process.stderr;
  let printed: string[];

  beforeEach(() => {
    vi.useFakeTimers();
    printed = [];
    vi.spyOn(console, "error").mockImplementation((text: string) => void printed.push(text));
    vi.spyOn(process.stderr, "write").mockImplementation((text) => printed.push(String(text)) > 0);
  });

  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    Object.assign(process.stderr, { isTTY, columns });
  });

  /** Runs a task that takes this many seconds and reports 25% progress at each poll. */
  async function work(seconds: number) {
    let part = 0;
    const task = () => new Promise((resolve) => setTimeout(resolve, seconds * 1000));
    const done = during("building", task, () => (part += 0.25));
    await vi.advanceTimersByTimeAsync(seconds * 1000);
    await done;
  }

  test("has a line every half minute in a log, and one at the end", async () => {
    Object.assign(process.stderr, { isTTY: false });
    await work(70);
    expect(printed).toEqual([
      "setup: building",
      "setup: building: 25 %, about 1 min 30 s left",
      "setup: building: 50 %, about 1 min left",
      "setup: building: done in 1 min 10 s",
    ]);
  });

  test("has one line at a terminal, which moves and is never wrapped", async () => {
    Object.assign(process.stderr, { isTTY: true, columns: 24 });
    vi.stubEnv("TERM", "xterm");
    await work(1.5);
    expect(printed).toEqual([
      "\r\x1b[Ksetup: building: 25 %, ",
      "\r\x1b[Ksetup: building: 50 %, ",
      "\r\x1b[Ksetup: building: done in 2 s",
    ]);
  });
});
