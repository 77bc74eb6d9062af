import { invoke } from "../../support/invoke.ts";
import { readFileSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { stringify } from "yaml";
import "../../../cli/rollback.ts";
import { bringUp } from "../../../cli/start/up.ts";
import { rollbackVariable } from "../../../lib/apps/rollback.ts";
import type { Version } from "../../../lib/apps/versions.ts";
import { labelList } from "../../../lib/naming/labels.ts";
import { enterEmptyFolder } from "../lib/apps/compose/converted.ts";
import { labels } from "../support/cluster.ts";
import { type FakeContainer, FakeEngine } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";

vi.mock(import("../../../cli/start/up.ts"), () => ({ bringUp: vi.fn() }));
vi.mock(import("../../../cli/stack/recovery.ts"), () => ({ recover: vi.fn() }));

const image = (name: string) => ({ name, reference: `sha256:${name}`, isPulled: false });
const current = { web: image("web:2"), db: image("db:2") };
const groups = {
  web: { count: 1, app: { image: "web:2" } },
  db: { count: 1, app: { image: "db:2", volumes: { data: "/data" } } },
  report: { count: 1, app: { image: "web:2", schedule: "@daily" } },
};

let engine: FakeEngine;
let db: FakeContainer;

/** Adds a released container, unless its restart policy is another. */
function add(id: string, group: string, fields: Partial<FakeContainer> = {}, role = "app") {
  const own = { "serf.role": role, "serf.group": group, "serf.member": `${group}-1` };
  const image = `${group}:2`;
  return engine.addContainer(id, {
    labels: { ...labels, ...own },
    image,
    restartPolicy: "always",
    ...fields,
  });
}
let printed: string[];

beforeEach(() => {
  printed = [];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.mocked(bringUp).mockReset().mockResolvedValue(0);
  engine = new FakeEngine();
  for (const name of ["web:1", "web:2", "db:1", "db:2", "db:3"])
    engine.addImage(`sha256:${name}`, { names: [name] });
  add("web", "web", { hostFolders: { "/media": "/srv/media:ro" }, volumes: { "/tmp": "scratch" } });
  db = add("db", "db", { volumes: { "/data": "serf-test-db-1-data" } });
});

afterEach(() => vi.restoreAllMocks());

function rollBack(
  args: string[],
  previous: Version | Version[] = { web: image("web:1"), db: image("db:1") },
  recorded: Parameters<typeof stateOf>[0] = [],
  configured: object = groups,
) {
  const stdout = JSON.stringify({ checks: {}, versions: [current, previous].flat() });
  const resources = stateOf([[types.command, "release", { stdout }], ...recorded]);
  return invoke("rollback", args, { engines: [engine], config: { groups: configured }, resources });
}

/** The images that the `up` was told to deploy. */
const deployed = (): unknown =>
  JSON.parse(vi.mocked(bringUp).mock.lastCall![0].env[rollbackVariable]!);

const sharedData: [string, Partial<FakeContainer>, object][] = [
  [
    "a shared volume",
    { volumes: { "/data": "serf-test-db-0-data" } },
    { sharedVolumes: { data: "/data" } },
  ],
  [
    "a host folder",
    { volumes: {}, hostFolders: { "/data": "/srv/db" } },
    { hostFolders: { "/data": "/srv/db" } },
  ],
];
const withDb = (app: object) => ({ ...groups, db: { count: 1, app: { image: "db:2", ...app } } });

test.each<(typeof sharedData)[number]>([
  ["a volume", {}, { ...groups.db.app, stopFirst: false }],
  ...sharedData,
])(
  "an app that takes over %s keeps its image, which may have upgraded the data, unless it is named",
  async (_, mounts, app) => {
    Object.assign(db, mounts);
    const configured = withDb({ stopFirst: true, ...app });
    expect(await rollBack([], undefined, [], configured)).toBe(0);
    expect(deployed()).toEqual({ ...current, web: image("web:1"), report: image("web:1") });
    expect(printed.join()).toMatch(/to read: db\. If it can, run `npm run rollback -- .*db`/);
    expect(printed.join()).not.toContain("Warning");
    await rollBack(["db"], undefined, [], configured);
    expect(deployed()).toEqual({ ...current, db: image("db:1") });
  },
);

test.each(sharedData)(
  "as in 0.3.0, an app whose versions overlap on %s goes back unnamed",
  async (_, mounts, app) => {
    Object.assign(db, mounts);
    expect(await rollBack([], { ...current, db: image("db:1") }, [], withDb(app))).toBe(0);
    expect(deployed()).toEqual({ ...current, db: image("db:1") });
    expect(printed.join()).toContain("Warning: the data of db is not rolled back.");
  },
);

test("an app that the last release has not changed goes back only if it is named", async () => {
  const earlier = [
    { ...current, db: image("db:1") },
    { web: image("web:1"), db: image("db:1") },
  ];
  await expect(rollBack([], earlier)).rejects.toThrow(
    "Nothing was changed. An app keeps its image",
  );
  await rollBack(["web"], earlier);
  expect(deployed()).toMatchObject({ web: image("web:1"), db: current.db });
});

test("as in 0.3.0, a job with data goes along", async () => {
  add("report", "report", { hostFolders: { "/out": "/srv/reports" } }, "job");
  expect(await rollBack([])).toBe(0);
  expect(deployed()).toMatchObject({ report: image("web:1") });
  expect(printed.join()).toContain("Warning: the data of report is not rolled back.");
});

test("after a failed release has started another image on its data, an app goes back only if it is named", async () => {
  Object.assign(db, { state: "exited", restartPolicy: "no" });
  const failed = add("failed", "db", {
    image: "db:3",
    volumes: db.volumes,
    state: "exited",
    restartPolicy: "no",
  });
  engine.containers = [failed, ...engine.containers.filter((other) => other !== failed)];
  for (const args of [[], ["web"], ["--to=1"]])
    await expect(rollBack(args)).rejects.toThrow("A rollback would also start db");
  await rollBack(["db"]);
  expect(deployed()).toEqual(current);
});

test("a candidate that has not got the data does not count", async () => {
  const waiting = add("waiting", "db", { image: "db:3", volumes: db.volumes, state: "created" });
  engine.containers = [waiting, ...engine.containers.filter((other) => other !== waiting)];
  await rollBack([]);
  expect(deployed()).toMatchObject({ db: current.db });
});

test("an app whose containers have been removed still has its data", async () => {
  engine.containers = engine.containers.filter((other) => other !== db);
  const outputs = {
    labels: labelList(db.labels),
    volumes: [{ containerPath: "/data", volumeName: "serf-test-db-1-data" }],
  };
  await expect(rollBack([], undefined, [[types.container, "db-1-app", outputs]])).rejects.toThrow(
    "would also start db",
  );
});

test.each<[string[], Version, string]>([
  [[], { ...current, db: image("db:1") }, "Nothing was changed. An app keeps its image"],
  [["--to=1"], { ...current, db: image("db:1") }, "Nothing was changed. An app keeps its image"],
  [["web"], { ...current, db: image("db:1") }, "has no previous version"],
  [["shop"], current, 'APP must be a released app (db, web), but is "shop"'],
  [["--to=2"], current, '--to must be a kept version (1), but is "2"'],
  [[], { ...current, web: image("web:0") }, "web:0, has been removed from the engine"],
])("a rollback that would restore nothing fails: %j to %j", async (args, previous, message) => {
  await expect(rollBack(args, previous)).rejects.toThrow(message);
  expect(bringUp).not.toHaveBeenCalled();
});

test("a rollback that fails says so, and takes its images out of the stack's file again", async () => {
  enterEmptyFolder();
  const original = stringify({ config: { "serf:groups": groups } });
  writeFileSync("Pulumi.test.yaml", original);
  let during = "";
  vi.mocked(bringUp).mockImplementation(() => {
    during = readFileSync("Pulumi.test.yaml", "utf8");
    return Promise.resolve(255);
  });
  expect(await rollBack(["--write"])).toBe(255);
  expect(during).toContain("image: web:1");
  expect(readFileSync("Pulumi.test.yaml", "utf8")).toBe(original);
});

test("a rollback names the other apps that get new containers, or keep another image than the configured one", async () => {
  const configured = { ...groups, web: { count: 1, app: { image: "web:3" } } };
  const run = async () => {
    printed = [];
    await rollBack(["db"], undefined, [], configured);
    return printed.filter((line) => line.startsWith("web"));
  };
  expect(await run()).toEqual([
    "web keeps the image web:2, although the configuration names web:3.",
  ]);
  const waiting = add("waiting", "web", { image: "web:3", state: "created" });
  engine.containers = [waiting, ...engine.containers.filter((other) => other !== waiting)];
  expect(await run()).toEqual([
    expect.stringMatching(/gets new containers.* web:2, although .* web:3/),
  ]);
});
