import { configFolder } from "../../../lib/serf/config.ts";
import { CopyingEngine } from "../lib/cluster/data/backup/copying.ts";
import { invoke } from "../../support/invoke.ts";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { noClaim } from "../../support/noClaim.ts";
import "../../../cli/backup.ts";
import { verifyArchive } from "../../../lib/cluster/data/backup/archive.ts";
import { labels } from "../support/cluster.ts";
import { memberIn, runAgent } from "../support/fakeMembers.ts";
import { temporaryFolder } from "../support/temporaryFolder.ts";

const lock = vi.hoisted(() => ({ isHeld: false }));

vi.mock(import("../../../lib/apps/release/lock.ts"), () => ({
  betweenChanges: <T>(_: unknown, work: (claim: typeof noClaim) => Promise<T>) => {
    lock.isHeld = true;
    return work(noClaim).finally(() => (lock.isHeld = false));
  },
}));
vi.mock(import("../../../cli/backup/attributesImage.ts"), () => ({
  attributesImage: () => Promise.resolve("attributes"),
}));

const volume = "serf-test-db-1-data";
const app = (group: string) => ({ ...labels, "serf.role": "app", "serf.group": group });

let engine: CopyingEngine;
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  vi.stubEnv("INIT_CWD", folder);
  engine = new CopyingEngine("a");
  engine.fill(volume, { rows: "1" }, labels);
  engine.addContainer("db", { labels: app("db"), volumes: { "/data": volume } });
});

const backUp = (group = "db", ...others: CopyingEngine[]) =>
  invoke("backup", [group, "db.tar.gz"], { engines: [engine, ...others] });

test("a backup has the user's volumes too, and neither takes nor pauses a group with a similar name", async () => {
  engine.addContainer("db-too", { labels: app("db"), volumes: { "/own": "serf-test-db-2-own" } });
  engine.addContainer("db-2", {
    labels: app("db-2"),
    volumes: { "/data": "serf-test-db-2-1-data" },
  });
  expect(await backUp()).toBe(0);
  const [{ volumes }] = await verifyArchive(join(folder, "db.tar.gz"));
  expect(volumes.map(({ name }) => name)).toEqual(["db-1-data", "db-2-own"]);
  expect(engine.printed.join().match(/(?<=Pausing )\S+/g)).toEqual(["db", "db-too"]);
  expect(engine.printed.at(-1)).toContain(
    `Wrote ${volume}, serf-test-db-2-own to db.tar.gz (1 kB)`,
  );
});

test("the data that an app writes outside its group's volumes is named", async () => {
  const hostFolders = { "/dumps": "/srv/dumps", "/etc/localtime": "/etc/localtime:ro" };
  const groups = {
    web: { count: 1, app: { image: "web", sharedVolumes: { uploads: "/srv" } } },
    db: {
      count: 1,
      app: { image: "db", hostFolders, sharedVolumes: { own: "/own", "web/uploads": "/uploads" } },
    },
  };
  await invoke("backup", ["db", "db.tar.gz"], { engines: [engine], config: { groups } });
  expect(engine.printed.filter((line) => line.includes("lacks"))).toEqual([
    expect.stringContaining("/dumps, which is the host folder /srv/dumps"),
    expect.stringMatching(/\/uploads, which is a volume of web.*--stack test web FILE/),
  ]);
});

test("no release can run during the copy", async () => {
  let wasHeld = false;
  engine.duringCopy = () => (wasHeld = lock.isHeld);
  await backUp();
  expect(wasHeld).toBe(true);
});

test("a file is never overwritten", async () => {
  writeFileSync(join(folder, "db.tar.gz"), "older");
  await expect(backUp()).rejects.toThrow("must be a new file");
  expect(readFileSync(join(folder, "db.tar.gz"), "utf8")).toBe("older");
  expect(engine.changes).toEqual([]);
});

test("a folder that cannot take the file is refused before anything is paused", async () => {
  writeFileSync(join(folder, "file"), "", { mode: 0o755 });
  for (const file of ["missing/db.tar.gz", "file/db.tar.gz"])
    await expect(invoke("backup", ["db", file], { engines: [engine] })).rejects.toThrow(
      `is writable, but is "${file}"`,
    );
  expect(engine.changes).toEqual([]);
});

test("Ctrl-C is reported as such, although it also ends the docker client", async () => {
  engine.duringCopy = () => {
    process.emit("SIGINT");
    throw new Error("context canceled");
  };
  await expect(backUp()).rejects.toThrow("Interrupted; nothing was written.");
});

test("a group without volumes is refused", async () => {
  await expect(backUp("web")).rejects.toThrow(/GROUP must have volumes.*"web"/);
  expect(readdirSync(folder)).toEqual([]);
});

test("the cluster of another state is neither paused nor read", async () => {
  engine.containers[0]!.labels = { ...app("db"), "serf.state": "other" };
  await expect(backUp()).rejects.toThrow(/^Nothing was written: .* not the current state/);
  expect(engine.changes).toEqual([]);
});

test("a copy that a member has left on another engine is named as missing", async () => {
  const other = new CopyingEngine("b");
  other.addVolume(volume, labels);
  await backUp("db", other);
  expect(other.printed.join()).toContain(`lacks the unused volume ${volume} on the engine b`);
  expect(await verifyArchive(join(folder, "db.tar.gz"))).toMatchObject([
    { format: 1, engine: "a" },
  ]);
});

test("members with a workload are paused, and have rejoined when the command ends", async () => {
  const member = (role: string) => ({ ...labels, "serf.role": role, "serf.group": "kv" });
  const kv = engine.addContainer("kv-1", {
    labels: { ...member("joiner"), "serf.workload": "kv:1" },
    addresses: { cluster: "172.30.0.3" },
    volumes: { "/data": "serf-test-kv-1-data", [configFolder]: "serf-test-config" },
  });
  let seen = memberIn(kv);
  const seed = runAgent(engine.addContainer("seed", { labels: member("seed") }), () => [seen]);
  seed.on["join"] = ({ answer }) => {
    seen = memberIn(kv);
    answer("", { Num: 2 });
  };
  engine.duringCopy = () => (seen = memberIn(kv));
  expect(await backUp("kv")).toBe(0);
  const [{ volumes }] = await verifyArchive(join(folder, "db.tar.gz"));
  expect(volumes.map(({ name }) => name)).toEqual(["kv-1-data"]);
  expect(engine.printed.join()).toContain("Pausing kv-1");
  expect(seen.status).toBe("alive");
});

test("a backup has the folder of a volume that only an image has declared", async () => {
  engine.fill("serf-test-db-1-srv", { rows: "1" }, { ...labels, "serf.image-folder": "/srv" });
  await backUp();
  const [{ volumes }] = await verifyArchive(join(folder, "db.tar.gz"));
  expect(volumes[1]).toEqual({ name: "db-1-srv", group: "db", imageFolder: "/srv" });
});
