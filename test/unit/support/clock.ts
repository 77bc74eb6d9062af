import { onTestFinished, vi } from "vitest";

/** For the current test, half a second passes whenever the code reads the clock, so that a wait for a deadline ends soon. */
export function skipWaits(): void {
  let now = Date.now();
  const clock = vi.spyOn(Date, "now").mockImplementation(() => (now += 500));
  onTestFinished(() => clock.mockRestore());
}
