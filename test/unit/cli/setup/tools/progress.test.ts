import { expect, onTestFinished, test, vi } from "vitest";
import { during } from "../../../../../cli/setup/tools/progress.ts";

test("a task has a line at its start, every half minute, and at its end", async () => {
  vi.useFakeTimers();
  const printed = vi.spyOn(console, "error").mockReturnValue();
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  const done = during("building", () => new Promise((resolve) => setTimeout(resolve, 70_000)));
  await vi.advanceTimersByTimeAsync(100_000);
  await done;
  expect(printed.mock.calls.flat()).toEqual([
    "setup: building",
    "setup: building: 30 s",
    "setup: building: 60 s",
    "setup: building: done in 70 s",
  ]);
});
