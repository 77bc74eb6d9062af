import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { invoke, stackWith } from "../../support/invoke.ts";
import "../../../cli/logs.ts";
import { readState } from "../../../cli/stack/state.ts";
import { masksOf } from "../../../cli/logs/logMasks.ts";
import { listContainers } from "../../../lib/docker/inventory.ts";
import { secretType } from "../../../lib/naming/resourceTypes.ts";
import { labels } from "../support/cluster.ts";
import { FakeEngine, refusal } from "../support/fakeEngine.ts";
import { temporaryFolder } from "../support/temporaryFolder.ts";

vi.mock(import("../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readState: vi.fn(),
}));

const [password, key] = ["Zq7xZq7xZq7x", "a2V5a2V5a2V5a2V5"];

let engine: FakeEngine;
let printed: string[];
let notes: string[];

beforeEach(() => {
  [engine, printed, notes] = [new FakeEngine(), [], []];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.spyOn(console, "error").mockImplementation((line: string) => notes.push(line));
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** Runs the command for a member that has printed its secret on one stream, and its gossip key on the other. */
function printLogs(): Promise<number> {
  engine.addContainer("serf-test-web-1", {
    labels: { ...labels, "serf.role": "joiner", "serf.group": "web" },
    volumes: { "/run/secrets": "secrets", "/etc/serf/config": "config" },
  });
  engine.addVolume("secrets").files.set("password", { content: password });
  engine.addVolume("config").files.set("keyring", { content: JSON.stringify([key]) });
  fakeDocker(`echo 2026-01-01T00:00:01Z password ${password}
echo 2026-01-01T00:00:02Z key ${key} >&2`);
  return invoke("logs", [], { engines: [engine] });
}

function fakeDocker(script: string): void {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "docker"), `#!/bin/sh\n${script}`, { mode: 0o755 });
  vi.stubEnv("PATH", [folder, process.env["PATH"]].join(delimiter));
}

test("a member's secrets and gossip key are masked in both streams", async () => {
  expect(await printLogs()).toBe(0);
  expect(printed).toEqual(["web-1  password [secret]", "web-1  key [secret]"]);
});

test("nothing is shown if the secrets cannot be read", async () => {
  engine.answers["GET /containers/serf-test-web-1/archive"] = refusal(500, "busy");
  await printLogs();
  expect(printed.join()).toContain("not shown");
  expect(printed.join()).not.toContain(password);
});

test("the secrets of a Swarm's task come from the state", async () => {
  engine.addContainer("task", { labels: { "com.docker.swarm.task.id": "1" } });
  const outputs = { data: Buffer.from(password).toString("base64") };
  const resources = [{ urn: "secret", type: secretType, outputs }];
  vi.mocked(readState).mockResolvedValue({ exists: true, resources });
  const [mask] = await masksOf(stackWith({ engines: [engine] }), await listContainers(engine, {}));
  expect(mask!(`password ${password}`)).toBe("password [secret]");
});

test("without a state, nothing of a Swarm's task is shown", async () => {
  engine.addContainer("task", { labels: { "com.docker.swarm.task.id": "1" } });
  vi.mocked(readState).mockResolvedValue({ exists: false, resources: [] });
  const [mask] = await masksOf(stackWith({ engines: [engine] }), await listContainers(engine, {}));
  expect(mask!(`password ${password}`)).not.toContain(password);
});

test.each(["host", "serf-test-host"])("`%s` prints the masked log of the process", async (name) => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(before));
  mkdirSync(".serf/host/test", { recursive: true });
  writeFileSync(".serf/host/test/keyring", JSON.stringify([key]));
  writeFileSync(".serf/host/test/agent.log", `old\nkey ${key}\n`);
  expect(await invoke("logs", [name, "--tail=1"], { engines: [engine] })).toBe(0);
  expect(printed).toEqual(["host  key [secret]"]);
});

const webLabels = { ...labels, "serf.role": "joiner", "serf.group": "web" };

/** As when `head` has read enough. `main` has the listener that ignores the error. */
function closeOutput(): void {
  process.stdout.once("error", () => undefined);
  process.stdout.emit("error", Object.assign(new Error("closed"), { code: "EPIPE" }));
}

test("--follow ends when its reader has closed the pipe", async () => {
  engine.addContainer("serf-test-web-1", { labels: webLabels });
  fakeDocker("echo 2026-01-01T00:00:01Z ready; exec sleep 20");
  const following = invoke("logs", ["--follow"], { engines: [engine] });
  await expect.poll(() => printed).toEqual(["web-1  ready"]);
  closeOutput();
  expect(await following).toBe(0);
});

test("--follow of the host's process ends when its reader has closed the pipe", async () => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(before));
  mkdirSync(".serf/host/test", { recursive: true });
  writeFileSync(".serf/host/test/agent.log", "ready\n");
  const following = invoke("logs", ["host", "--follow"], { engines: [engine] });
  await expect.poll(() => printed).toEqual(["host  ready"]);
  closeOutput();
  expect(await following).toBe(0);
});

test("--follow continues when a container starts again, as a job's does for each run", async () => {
  const finishedAt = "2026-01-01T00:00:02Z";
  const fields = { labels: webLabels, state: "exited", finishedAt } as const;
  const container = engine.addContainer("serf-test-web-1", fields);
  fakeDocker('echo 2026-01-01T00:00:01Z "$@"');
  const following = invoke("logs", ["--follow"], { engines: [engine] });
  await expect.poll(() => printed).toEqual([expect.stringContaining("--tail 10")]);
  container.startedAt = "2026-01-02T00:00:00Z";
  await expect.poll(() => printed[1], { timeout: 5000 }).toContain(`--since ${finishedAt}`);
  closeOutput();
  await following;
  expect(printed).toHaveLength(2);
});
