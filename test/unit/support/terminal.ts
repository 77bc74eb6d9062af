import { onTestFinished } from "vitest";

/** Until the test ends. */
export function setTerminal(
  isTTY: boolean,
  streams: readonly { isTTY: boolean }[] = [process.stdin, process.stdout],
): void {
  for (const stream of streams) {
    const before = stream.isTTY;
    stream.isTTY = isTTY;
    onTestFinished(() => void (stream.isTTY = before));
  }
}
