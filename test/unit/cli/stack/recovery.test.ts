import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { removeEmptyStack, recover } from "../../../../cli/stack/recovery.ts";
import { readHistory, runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { mayHaveOtherStacks } from "../../../../cli/backend/stateFiles.ts";
import { stackWith } from "../../../support/invoke.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const own = vi.hoisted(() => ({ ownFolder: "/nonexistent" }));

vi.mock("../../../../lib/pulumi/ownFolder.ts", () => own);
vi.mock(import("../../../../cli/backend/runPulumi.ts"));
vi.mock(import("../../../../cli/backend/stateFiles.ts"), { spy: true });

beforeEach(() => {
  own.ownFolder = temporaryFolder();
  vi.mocked(runPulumi).mockReset();
  vi.spyOn(console, "log").mockReturnValue();
});

afterEach(() => vi.restoreAllMocks());

function stackIn(backend = pathToFileURL(join(own.ownFolder, "state")).href) {
  return { ...stackWith({ engines: [new FakeEngine()] }), env: { PULUMI_BACKEND_URL: backend } };
}

const lockFolder = () => join(own.ownFolder, "state/.pulumi/locks/organization/serf/test");

function writeLock(name: string, lock: object) {
  mkdirSync(lockFolder(), { recursive: true });
  writeFileSync(join(lockFolder(), name), JSON.stringify(lock));
  writeFileSync(join(lockFolder(), `${name}.attrs`), "{}");
}

/** Starts a process that looks like Pulumi, and holds the stack's lock. */
async function startHolder() {
  const script = "console.log(); setTimeout(() => {}, 60_000)";
  const holder = spawn(process.execPath, ["-e", script, "pulumi"]);
  onTestFinished(() => void holder.kill());
  // At the event "spawn", the kernel may not have given the process its command line yet.
  await once(holder.stdout, "data");
  writeLock("lock.json", { pid: holder.pid });
  return holder;
}

test("a lock is released only when its run has died, since two runs would overwrite each other's state", async () => {
  const holder = await startHolder();
  await expect(recover(stackIn())).rejects.toThrow(
    `Another run (process ${holder.pid!}) is working on stack test.`,
  );
  expect(readdirSync(lockFolder())).toContain("lock.json");
  holder.kill();
  await once(holder, "exit");
  await recover(stackIn());
  expect(readdirSync(lockFolder())).toEqual([]);
});

test("a run that begins while a dead run's lock is released keeps its own", async () => {
  writeLock("dead.json", {});
  vi.mocked(console.log).mockImplementation(() => writeLock("new.json", { pid: process.pid }));
  await recover(stackIn());
  expect(readdirSync(lockFolder())).toEqual(["new.json", "new.json.attrs"]);
  expect(runPulumi).not.toHaveBeenCalled();
});

test("the lock of a run on another machine that shares the folder is not released", async () => {
  writeLock("lock.json", { pid: 2 ** 30, hostname: "elsewhere" });
  await expect(recover(stackIn())).rejects.toThrow(/a run on elsewhere\..* cancel --stack test/);
  expect(readdirSync(lockFolder())).toContain("lock.json");
});

test("in a backend of the user's, no run is cancelled and no stack is removed", async () => {
  const stack = { ...stackIn("s3://team"), isInterrupted: true };
  await recover(stack);
  expect(await removeEmptyStack(stack)).toBe(false);
  expect(runPulumi).not.toHaveBeenCalled();
});

/** Recovers in a job of the group `deploy`, with a stack in Pulumi Cloud. Returns whether its last update was cancelled. */
async function isCancelled(tag: string | undefined, result: string, runId: string | undefined) {
  const stack = stackIn("https://api.pulumi.com");
  const job = {
    GITHUB_REPOSITORY: "acme/site",
    SERF_CONCURRENCY_GROUP: "deploy",
    GITHUB_RUN_ID: "2",
  };
  const environment = runId === undefined ? null : { "ci.build.id": runId };
  vi.mocked(runPulumi).mockResolvedValue(JSON.stringify({ "serf:job": tag }));
  vi.mocked(readHistory).mockResolvedValue([{ kind: "update", result, environment }]);
  await recover({ ...stack, env: { ...stack.env, ...job } });
  return vi.mocked(runPulumi).mock.calls.some(([[command]]) => command === "cancel");
}

const previousJob = "acme/site/deploy 1 runner 7";

test("in Pulumi Cloud, a job cancels the update that the previous job has left in progress", async () => {
  expect(await isCancelled(previousJob, "in-progress", "1")).toBe(true);
});

test.each([
  ["of another run", previousJob, "in-progress", "77"],
  ["of a person", previousJob, "in-progress", undefined],
  ["of a person, on a stack that no job has tagged", undefined, "in-progress", undefined],
  ["of another concurrency group", "acme/site/other 1 runner 7", "in-progress", "1"],
  ["of another repository", "acme/blog/deploy 1 runner 7", "in-progress", "1"],
  ["that has ended", previousJob, "failed", "1"],
])("in Pulumi Cloud, a job cancels no update %s", async (_, tag, result, runId) => {
  expect(await isCancelled(tag, result, runId)).toBe(false);
});

test("a stack that is removed from the embedded backend keeps its configuration file", async () => {
  expect(await removeEmptyStack(stackIn())).toBe(true);
  expect(vi.mocked(runPulumi).mock.calls[0]![0]).toContain("--preserve-config");
});

test.each(["dev", "prod"])("%s stays selected when another stack is removed", async (name) => {
  vi.mocked(mayHaveOtherStacks).mockReturnValueOnce(true);
  vi.mocked(runPulumi).mockResolvedValue(JSON.stringify([{ name, current: true }]));
  await removeEmptyStack(stackIn());
  expect(vi.mocked(runPulumi).mock.lastCall![0]).toEqual(["stack", "select", name]);
});
