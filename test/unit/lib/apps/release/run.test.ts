// A whole release of a worker whose containers are on the second of two engines.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { AppRelease, ReleaseInput } from "../../../../../lib/apps/release/input.ts";
import { readMarks } from "../../../../../lib/apps/release/marks.ts";
import { runRelease } from "../../../../../lib/apps/release/run.ts";
import { DockerSite } from "../../../../../lib/apps/release/dockerSite.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { scratchLabels } from "../../../../../lib/docker/mounts.ts";
import { configFolder, dataFolder } from "../../../../../lib/serf/config.ts";
import { labels } from "../../../support/cluster.ts";
import { type FakeContainer, FakeEngine } from "../../../support/fakeEngine.ts";

let first: FakeEngine;
let engine: FakeEngine;
let previous: FakeContainer;
let next: FakeContainer;

function add(name: string, role: string, fields: Partial<FakeContainer>): FakeContainer {
  const own = { "serf.role": role, "serf.group": "web", "serf.member": "web-1" };
  return engine.addContainer(name, {
    labels: { ...labels, ...own },
    addresses: { net: "10.9.0.7" },
    ...fields,
  });
}

beforeEach(() => {
  vi.spyOn(console, "error").mockReturnValue();
  [first, engine] = [new FakeEngine("a"), new FakeEngine("b")];
  engine.addNetwork("net");
  add("web-1", "joiner", { volumes: { [configFolder]: "config", [dataFolder]: "data" } });
  previous = add("previous", "app", { restartPolicy: "always" });
  // As Pulumi creates it.
  next = add("next", "app", { restartPolicy: "always", state: "created" });
});

afterEach(() => vi.restoreAllMocks());

function release(settings: Partial<AppRelease> = {}, more: Partial<ReleaseInput> = {}) {
  const instances = [{ id: "web-1", member: "web-1", container: "next", engine }];
  const app = {
    group: "web",
    assets: undefined,
    instances,
    minUptime: 0,
    startTimeout: 9,
    stopTimeout: 9,
  };
  const input = {
    labels,
    engines: [first, engine] as const,
    apps: [{ ...app, ...settings }],
    ...more,
  };
  return runRelease(input, { checks: undefined, versions: [] }, new AbortController().signal);
}

const marks = async () => Object.fromEntries(await readMarks(await listContainers(engine, {})));

test("the new container takes over, and Docker restarts only that one", async () => {
  expect(await marks()).toEqual({ previous: true, next: false });
  await release();
  expect(next).toMatchObject({ state: "running", restartPolicy: "always" });
  expect(previous).toMatchObject({ state: "exited", restartPolicy: "no" });
  expect(await marks()).toEqual({ previous: false, next: true });
  expect(first.changes).toEqual([]);
});

test("no container starts on a volume that a workload still has", async () => {
  next.volumes = { "/data": "web-1-data" };
  const workload = { ...labels, "serf.role": "joiner", "serf.workload": "web:1" };
  engine.addContainer("former", { labels: workload, volumes: next.volumes });
  await expect(release()).rejects.toThrow("the workload in former still has the data");
  expect(engine.changes).toEqual([]);
});

test("a new container that exits is not restarted by Docker, and the previous one keeps serving", async () => {
  const policies: string[] = [];
  next.onStart = () => {
    policies.push(next.restartPolicy);
    Object.assign(next, { state: "exited", exitCode: 1, log: "no database\n" });
  };
  await expect(release()).rejects.toThrow(/exited with code 1.*no database/s);
  expect(policies).toEqual(["no"]);
  expect(previous).toMatchObject({ state: "running", restartPolicy: "always" });
  expect(await marks()).toEqual({ previous: true, next: false });
});

test.for<[string, Partial<ReleaseInput>]>([
  ["of another release", { others: [{ group: "shop", image: "shop:2" }] }],
  ["that becomes a workload", { workloads: ["shop"] }],
])("an app %s keeps running, and its new container stays unreleased", async ([, more]) => {
  const ofShop = { ...labels, "serf.role": "app", "serf.group": "shop", "serf.member": "shop-1" };
  const serving = add("serving", "app", { labels: ofShop, restartPolicy: "always" });
  const waiting = add("waiting", "app", { labels: ofShop, state: "created" });
  await release({}, more);
  expect([serving.state, serving.restartPolicy, waiting.state]).toEqual([
    "running",
    "always",
    "created",
  ]);
  expect(await marks()).toEqual({ previous: false, next: true, serving: true, waiting: false });
});

test.each([
  [0, "running"],
  [2, "created"],
])(
  "after a release command that exits with %i, the new container is %s",
  async (exitCode, state) => {
    const command = add("migrate", "release", { state: "created" });
    command.onStart = () => void Object.assign(command, { state: "exited", exitCode });
    const outcome = await release({ release: { container: "migrate", engine, timeout: 9 } }).then(
      () => "",
      String,
    );
    expect(outcome.includes("groups.web.app.release: the command exited with code 2")).toBe(
      exitCode !== 0,
    );
    expect(next.state).toBe(state);
  },
);

test.each([
  [["/app/log"], "running"],
  [[], "created"],
])(
  "after a release command that writes to /app/log, a container that need not keep %j is %s",
  async (scratch, state) => {
    next.volumes = { "/app/log": "a".repeat(64) };
    next.labels = { ...next.labels, ...scratchLabels(scratch) };
    const volume = "b".repeat(64);
    const command = add("migrate", "release", {
      state: "created",
      volumes: { "/app/log": volume },
    });
    command.onStart = () => {
      engine.addVolume(volume).files.set("migration.log", { content: "done" });
      command.state = "exited";
    };
    const outcome = await release({ release: { container: "migrate", engine, timeout: 9 } }).then(
      () => "",
      String,
    );
    expect(outcome.includes("the command wrote /app/log/migration.log")).toBe(state === "created");
    expect(next.state).toBe(state);
  },
);

test("traffic is switched back if the new container cannot be watched", async () => {
  const switchedBack: boolean[] = [];
  vi.spyOn(DockerSite.prototype, "watch").mockRejectedValue(new Error("no answer"));
  vi.spyOn(DockerSite.prototype, "switchBack").mockImplementation(async (isNeeded) => {
    switchedBack.push(await isNeeded);
  });
  await expect(release()).rejects.toThrow("no answer");
  expect(switchedBack.filter(Boolean)).toHaveLength(1);
  expect([previous.state, next.state]).toEqual(["running", "exited"]);
});
