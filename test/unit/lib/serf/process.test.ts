import { readFileSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { agentFiles, stopAgent } from "../../../../lib/serf/process.ts";
import { startProcess } from "../../support/agentProcess.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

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
