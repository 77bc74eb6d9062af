import { mkdirSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { refuseUnusable } from "../../../../cli/stack/refusals.ts";
import { readState, type Stack } from "../../../../cli/stack/state.ts";
import { run } from "../../../../lib/system/run.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const output = vi.hoisted(() => ({ text: "", hangs: false }));

vi.mock("../../../../cli/backend/runPulumi.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: vi.fn(() =>
    output.hangs
      ? run("sleep", ["10"], { timeout: 10 })
      : run("sh", ["-c", 'echo "error: $0" >&2; exit 1', output.text]),
  ),
}));

const before = process.cwd();

beforeEach(() => {
  output.hangs = false;
  process.chdir(temporaryFolder());
});
afterEach(() => process.chdir(before));

/** Why a state cannot be read, given Pulumi's message. Defaults to this clone's own backend. */
async function errorOf(text: string, backend = pathToFileURL(resolve(".serf/state")).href) {
  output.text = text;
  const { stateError } = await readState("dev", { PULUMI_BACKEND_URL: backend });
  return stateError!.split("\n");
}

const startingOver = [
  "  - to start over: npm stop -- --stack dev --yes",
  "    removes everything with the stack's labels, and moves the state away",
];

test("a passphrase mismatch lists the remedies, which depend on the backend", async () => {
  const sentence =
    "The state of stack dev cannot be read: it is encrypted with a different passphrase from the one in " +
    "PULUMI_CONFIG_PASSPHRASE.";
  const ways = [
    "Nothing was changed. What you can do:",
    "  - to continue: set PULUMI_CONFIG_PASSPHRASE as it was when the stack was created, or unset it, if it was not set then",
  ];
  expect(await errorOf("incorrect passphrase")).toEqual([sentence, ...ways, ...startingOver]);
  expect(await errorOf("incorrect passphrase", "s3://states")).toEqual([
    sentence,
    ...ways,
    "  - if that is lost permanently: npm run pulumi -- stack rm --force --preserve-config --stack dev",
    "    forgets the state; after that npm stop -- --stack dev removes what the stack has",
  ]);
});

test("a timeout is an error, and no reason to start over", async () => {
  output.hangs = true;
  await expect(errorOf("")).rejects.toThrow("Pulumi did not read the state of stack dev in time.");
});

test("a damaged state names the backup, if there is one", async () => {
  const states = ".serf/state/.pulumi/stacks/serf";
  mkdirSync(states, { recursive: true });
  const ways = "Nothing was changed. What you can do:";
  expect(await errorOf("unexpected end of JSON input")).toEqual([
    `The state of stack dev is damaged: ${states}/dev.json is not JSON: unexpected end of JSON input.`,
    ways,
    ...startingOver,
  ]);
  writeFileSync(`${states}/dev.json.bak`, '{"checkpoint":{"latest":{"resources":[{}]}}}');
  expect(await errorOf("no version")).toEqual([
    `The state of stack dev is damaged: ${states}/dev.json cannot be used: no version.`,
    ways,
    `  - to continue with Pulumi's backup: cp ${states}/dev.json.bak ${states}/dev.json`,
    ...startingOver,
  ]);
});

test("any other reason is passed on as it is", async () => {
  for (const backend of [undefined, "s3://states"]) {
    expect(await errorOf("open dev.json: permission denied", backend)).toEqual([
      "The state of stack dev cannot be read: open dev.json: permission denied",
    ]);
  }
});

test("a renamed stack is recognized by the labels of its resources", () => {
  const labels = Object.entries({ "serf.project": "serf", "serf.stack": "dev" });
  const outputs = { labels: labels.map(([label, value]) => ({ label, value })) };
  const resources = [{ urn: "b", type: "docker:index/network:Network", outputs }];
  refuseUnusable({ stack: "dev", resources } as unknown as Stack);
  refuseUnusable({ stack: "demo", resources: [] } as unknown as Stack);
  expect(() => refuseUnusable({ stack: "demo", resources } as unknown as Stack)).toThrow(
    /^Stack demo was called dev .*`npm run pulumi -- stack rename dev --stack demo`.*`npm stop -- --stack demo`/,
  );
});

test("a state with pending operations counts as interrupted", async () => {
  const deployment = { resources: [{ urn: "a" }], pending_operations: [{}] };
  vi.mocked(runPulumi).mockResolvedValueOnce(JSON.stringify({ deployment }));
  expect(await readState("dev", {})).toEqual({
    resources: deployment.resources,
    exists: true,
    isInterrupted: true,
  });
});
