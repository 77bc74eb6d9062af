import { beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../support/invoke.ts";
import "../../../cli/shell.ts";
import { foreground } from "../../../lib/system/foreground.mjs";
import { labels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { setTerminal } from "../support/terminal.ts";

vi.mock(import("../../../lib/system/foreground.mjs"), async (original) => ({
  ...(await original()),
  foreground: vi.fn(),
}));

let engine: FakeEngine;

beforeEach(() => {
  vi.mocked(foreground).mockReset().mockResolvedValue(0);
  engine = new FakeEngine();
  const ofGroup = { ...labels, "serf.group": "db" };
  engine.addContainer("serf-test-db-1", { labels: { ...ofGroup, "serf.role": "joiner" } });
  engine.addContainer("app", {
    labels: { ...ofGroup, "serf.role": "app", "serf.member": "serf-test-db-1" },
  });
});

const shell = (...args: string[]) => invoke("shell", args, { engines: [engine] });
const dockerArguments = () => vi.mocked(foreground).mock.calls[0]![1];

test.each([
  [true, true, true],
  [true, false, false],
  [false, true, false],
])(
  "with a terminal as input (%s) and as output (%s), the command gets a TTY: %s",
  async (input, output, hasTty) => {
    setTerminal(input, [process.stdin]);
    setTerminal(output, [process.stdout]);
    await shell("db-1", "cat", "/dumps/Mon.dump");
    expect(dockerArguments().includes("--tty")).toBe(hasTty);
  },
);

test("--agent never runs the command in the app", async () => {
  await shell("db-1", "--agent");
  expect(dockerArguments()).toContain("serf-test-db-1");
  engine.containers[0]!.state = "exited";
  await expect(shell("db-1", "--agent")).rejects.toThrow("db-1 is not running");
});
