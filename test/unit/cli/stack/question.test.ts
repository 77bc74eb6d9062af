import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { confirmAtTerminal, confirmDefaultStack } from "../../../../cli/stack/question.ts";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { stackWith } from "../../../support/invoke.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { setTerminal } from "../../support/terminal.ts";

const user = vi.hoisted(() => ({ answer: "" }));

vi.mock(import("../../../../cli/backend/runPulumi.ts"));
vi.mock("node:readline/promises", () => ({
  createInterface: () => ({ question: () => Promise.resolve(user.answer), close: vi.fn() }),
}));

beforeEach(() => void vi.spyOn(console, "log").mockReturnValue());

afterEach(() => vi.restoreAllMocks());

test.each([
  ["y", {}, true],
  [" Yes ", {}, true],
  ["", {}, false],
  ["n", {}, false],
  ["why", {}, false],
  ["y", { word: "anna" }, false],
  ["anna", { word: "anna" }, true],
])("the answer %j with %j confirms: %s", async (answer, options, isConfirmed) => {
  setTerminal(true);
  user.answer = answer;
  expect(await confirmAtTerminal("summary", "Remove?", "error", options)).toBe(isConfirmed);
});

test("without a terminal, the default stack is not destroyed unnamed while another one is up", async () => {
  setTerminal(false);
  const confirmBeside = (resourceCount: number) => {
    const stacks = [
      { name: "test", resourceCount: 9 },
      { name: "prod", resourceCount },
    ];
    vi.mocked(runPulumi).mockResolvedValue(JSON.stringify(stacks));
    return confirmDefaultStack(stackWith({ engines: [new FakeEngine()] }), "Destroy", "stop");
  };
  expect(await confirmBeside(0)).toBe(true);
  await expect(confirmBeside(9)).rejects.toThrow("Nothing was removed. Name the stack");
});
