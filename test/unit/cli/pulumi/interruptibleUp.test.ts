import { existsSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import { interruptibleUp } from "../../../../cli/pulumi/interruptibleUp.ts";
import { pulumi } from "../../../../cli/pulumi/run.ts";
import {
  interruptionVariable,
  isInterruptionRequested,
  recordUnderWay,
} from "../../../../lib/system/interruption.ts";

vi.mock(import("../../../../cli/pulumi/run.ts"));

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Signals an `up` once for each list of the members that are under way at that moment. */
async function signalWhile(...moments: readonly (readonly string[])[]) {
  const printed = vi.spyOn(console, "error").mockReturnValue();
  const reachesPulumi: boolean[] = [];
  vi.mocked(pulumi).mockImplementation((_args, env, output) => {
    vi.stubEnv(interruptionVariable, env[interruptionVariable]);
    expect(isInterruptionRequested()).toBe(false);
    for (const underWay of moments) {
      recordUnderWay(underWay);
      reachesPulumi.push(output!.signalled!("SIGINT") !== true);
      expect(isInterruptionRequested()).toBe(true);
    }
    return Promise.resolve(1);
  });
  expect(await interruptibleUp(["up"], {}, vi.fn())).toBe(1);
  expect(existsSync(process.env[interruptionVariable]!)).toBe(false);
  return { reachesPulumi, notes: printed.mock.calls.flat() };
}

test("only the first Ctrl-C waits for the members that are under way", async () => {
  const { reachesPulumi, notes } = await signalWhile(["db-1"], ["db-1"], ["db-1"]);
  expect(reachesPulumi).toEqual([false, true, true]);
  expect(notes).toEqual([expect.stringMatching(/db-1.*Ctrl-C again/)]);
});

test("with no member under way, the first one reaches Pulumi, and so does the second", async () => {
  expect(await signalWhile([], ["db-1"])).toEqual({ reachesPulumi: [true, true], notes: [] });
});
