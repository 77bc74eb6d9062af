import { invoke } from "../../support/invoke.ts";
import { readFileSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { stringify } from "yaml";
import "../../../cli/rollback.ts";
import { bringUp } from "../../../cli/support/up.ts";
import { rollbackVariable } from "../../../lib/apps/rollback.ts";
import type { Version } from "../../../lib/apps/versions.ts";
import { enterEmptyFolder } from "../lib/apps/compose/converted.ts";
import { labels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { stateOf, types } from "../support/mocks.ts";

vi.mock(import("../../../cli/support/up.ts"), () => ({ bringUp: vi.fn() }));
vi.mock(import("../../../cli/support/stack/recovery.ts"), () => ({ recover: vi.fn() }));

const image = (name: string) => ({ name, reference: `sha256:${name}`, isPulled: false });
const current = { web: image("web:2"), db: image("db:2") };
const groups = {
  web: { count: 1, app: { image: "web:2" } },
  db: { count: 1, app: { image: "db:2", volumes: { data: "/data" } } },
};

let engine: FakeEngine;
let printed: string[];

beforeEach(() => {
  printed = [];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.mocked(bringUp).mockReset().mockResolvedValue(0);
  engine = new FakeEngine();
  for (const name of ["web:1", "db:1"]) engine.addImage(`sha256:${name}`, { names: [name] });
  const app = (group: string) => ({ ...labels, "serf.role": "app", "serf.group": group });
  engine.addContainer("web", { labels: app("web") });
  engine.addContainer("db", { labels: app("db"), volumes: { "/data": "serf-test-db-1-data" } });
});

afterEach(() => vi.restoreAllMocks());

function rollBack(args: string[], previous: Version = { web: image("web:1"), db: image("db:1") }) {
  const stdout = JSON.stringify({ checks: {}, versions: [current, previous] });
  const resources = stateOf([[types.command, "release", { stdout }]]);
  return invoke("rollback", args, { engines: [engine], config: { groups }, resources });
}

/** The images that the `up` was told to deploy. */
const deployed = (): unknown =>
  JSON.parse(vi.mocked(bringUp).mock.lastCall![0].env[rollbackVariable]!);

test("an app with data keeps its image, which may have upgraded the data, unless it is named", async () => {
  expect(await rollBack([])).toBe(0);
  expect(deployed()).toEqual({ ...current, web: image("web:1") });
  expect(printed.join()).toContain("may not read its data: db.");
  await rollBack(["db"]);
  expect(deployed()).toEqual({ ...current, db: image("db:1") });
});

test.each<[string[], Version, string]>([
  [[], { ...current, db: image("db:1") }, "Nothing was changed. An app with volumes"],
  [["--to=1"], { ...current, db: image("db:1") }, "Nothing was changed. An app with volumes"],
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
