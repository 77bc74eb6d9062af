import { readFileSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { agentFiles, readRunningAgent, stopAgent } from "../../../../lib/serf/process.ts";
import { startProcess } from "../../support/agentProcess.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

// The real time to leave is ten seconds.
vi.mock("../../../../lib/serf/stop.ts", async (original) => ({
  ...(await original<object>()),
  stopGrace: 1,
}));

let dir: string;

beforeEach(() => {
  dir = temporaryFolder();
});

afterEach(() => stopAgent(dir));

test.each([
  ["a whole line", "alive: serf-a-seed 172.30.0.2:7946\n"],
  ["half a line", "alive: serf-a-seed 172.30.0.2:7946\nnot-alive: serf-a-joi"],
  ["half a line that looks whole", "alive: serf-a-seed 172.30.0.2:7946\nclock: 99"],
])("the clock line follows a snapshot that ends in %s", async (_, snapshot) => {
  writeFileSync(agentFiles(dir).snapshot, snapshot);
  const start = { name: `serf-unit-${process.pid}-host`, address: "172.30.0.1" };
  await startProcess(dir, start, "a token");
  expect(readFileSync(agentFiles(dir).snapshot, "utf8")).toMatch(
    /^alive: serf-a-seed 172\.30\.0\.2:7946\nclock: \d{13}\n$/,
  );
});

test("an agent that hangs is killed when its time to leave is over", async () => {
  await startProcess(
    dir,
    { name: `serf-unit-${process.pid}-host`, address: "172.30.0.1" },
    "token",
  );
  const { pid } = readRunningAgent(dir)!;
  process.kill(pid, "SIGSTOP");
  onTestFinished(() => {
    if (startTimeOf(pid) !== undefined) process.kill(pid, "SIGKILL");
  });
  await stopAgent(dir);
  expect(startTimeOf(pid)).toBeUndefined();
});
