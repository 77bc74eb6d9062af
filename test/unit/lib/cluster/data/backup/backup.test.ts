import { CopyingEngine } from "./copying.ts";
import { readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { verifyArchive } from "../../../../../../lib/cluster/data/backup/archive.ts";
import { writeBackup } from "../../../../../../lib/cluster/data/backup/backup.ts";
import { filesOfArchive } from "../../../../../../lib/docker/archive.ts";
import { listVolumes } from "../../../../../../lib/docker/inventory.ts";
import type { FakeContainer } from "../../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../../support/temporaryFolder.ts";
import { noClaim } from "../../../../../support/noClaim.ts";

let engine: CopyingEngine;
let writers: FakeContainer[];
let folder: string;
const file = () => join(folder, "db.tar.gz");
const partial = () => `${file()}.${process.pid}.partial`;
const states = () => writers.map(({ state }) => state);

beforeEach(() => {
  folder = temporaryFolder();
  engine = new CopyingEngine();
  engine.fill("serf-test-db-1-data", { rows: "1" }, { "serf.path": "/data" });
  engine.fill("serf-test-db-0-logs", { log: "2" });
  writers = engine.volumes.map(({ name }) =>
    engine.addContainer(`${name}-writer`, { volumes: { "/mnt": name } }),
  );
});

async function backUp({
  provideImage = () => Promise.resolve("attributes"),
  signal = new AbortController().signal,
} = {}) {
  const source = { group: "db", prefix: "serf-test", volumes: await listVolumes(engine) };
  await writeBackup({ ...source, provideImage, claim: noClaim }, file(), signal);
}

test("a backup is a private file with all volumes, which are copied while their writers are paused", async () => {
  let during: unknown;
  engine.duringCopy = () => (during = states());
  await backUp();
  expect(during).toEqual(["paused", "paused"]);
  expect(states()).toEqual(["running", "running"]);
  expect(engine.containers).toEqual(writers);
  expect(readdirSync(folder)).toEqual(["db.tar.gz"]);
  expect(statSync(file()).mode & 0o777).toBe(0o600);
  expect((await verifyArchive(file()))[0].volumes).toEqual([
    { name: "db-1-data", path: "/data", group: "db" },
    { name: "db-0-logs", group: "db" },
  ]);
  const [, ...files] = await filesOfArchive(gunzipSync(readFileSync(file())));
  expect(files.map(({ path, content }) => `${path}=${String(content)}`)).toEqual([
    "backup/volumes/db-1-data/rows=1",
    "backup/volumes/db-0-logs/log=2",
  ]);
});

test.each([
  ["a writer has run", () => (writers[1]!.state = "running"), "ran during the copy"],
  ["a file has changed", () => (engine.report = { fingerprint: 2 }), "changed during the copy"],
  ["the file is incomplete", () => truncateSync(partial(), 40), "is not a complete backup"],
  ["the copy fails", () => expect.unreachable("no space left"), "no space left"],
])("there is no file if %s, and the app continues", async (_, change, message) => {
  engine.report = { fingerprint: 1 };
  engine.duringCopy = change;
  await expect(backUp()).rejects.toThrow(message);
  expect(readdirSync(folder)).toEqual([]);
  expect(states()).toEqual(["running", "running"]);
});

test("a file that has got the name meanwhile is not overwritten, and the backup is kept", async () => {
  engine.duringCopy = () => writeFileSync(file(), "other");
  await expect(backUp()).rejects.toThrow(`it is in ${partial()}`);
  expect(readFileSync(file(), "utf8")).toBe("other");
  expect((await verifyArchive(partial()))[0].group).toBe("db");
});

test("the manifest tells a restore that there are ACLs, and which are missing", async () => {
  const finding = { count: 1, first: "db-1-data/rows" };
  engine.report = { copied: finding, failed: finding };
  await backUp();
  const [{ hasAttributes, omissions }] = await verifyArchive(file());
  expect(hasAttributes).toBe(true);
  expect(omissions).toEqual([expect.stringMatching(/lacks ACLs .* of db-1-data\/rows/)]);
  expect(engine.printed).toContain(omissions![0]);
});

test.each(["image", "program"])("a backup without ACLs says so if the %s fails", async (part) => {
  engine.report = { error: "failed" };
  for (const writer of writers) writer.state = "exited";
  await backUp(part === "image" ? { provideImage: () => Promise.reject(new Error("failed")) } : {});
  expect((await verifyArchive(file()))[0].omissions).toEqual([expect.stringContaining("no ACLs")]);
  expect(engine.printed.join()).toMatch(/cannot be read: failed.*no ACLs/);
});
