import { expect, onTestFinished, test, vi } from "vitest";
import { printHighlighted } from "../../../../lib/output/printable.ts";

test.each([
  ["a terminal", true, "", "\u001b[31mfailed\u001b[39m"],
  ["a terminal with NO_COLOR", true, "1", "failed"],
  ["a pipe", false, "", "failed"],
])("a failed member in %s; its own text gets no colour", (_, isTTY, noColour, status) => {
  const log = vi.spyOn(console, "log").mockReturnValue();
  const before = process.stdout.isTTY;
  onTestFinished(() => {
    process.stdout.isTTY = before;
    log.mockRestore();
    vi.unstubAllEnvs();
  });
  process.stdout.isTTY = isTTY;
  vi.stubEnv("TERM", "xterm").stubEnv("NO_COLOR", noColour);
  printHighlighted("web-1  failed  a=\u001b[32m,job=failed");
  expect(log).toHaveBeenCalledWith(`web-1  ${status}  a=\\u001b[32m,job=failed`);
});
