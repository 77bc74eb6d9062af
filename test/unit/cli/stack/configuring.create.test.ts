import { expect, test, vi } from "vitest";
import { createToConfigure } from "../../../../cli/stack/configuring.ts";
import { createStack } from "../../../../cli/stack/stack.ts";

vi.mock(import("../../../../cli/stack/stack.ts"), () => ({
  runPulumi: () => Promise.reject(new Error("no such stack")),
  isNoStack: () => true,
  createStack: vi.fn(),
}));

test("`config cp` creates both stacks, and does not select its destination", async () => {
  await createToConfigure(["config", "cp", "--stack", "staging", "--dest", "prod"], {});
  expect(vi.mocked(createStack).mock.calls).toEqual([
    ["staging", {}, true],
    ["prod", {}, false],
  ]);
});
