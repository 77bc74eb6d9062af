import { backupFile, CopyingEngine } from "./copying.ts";
import { beforeEach, expect, test } from "vitest";
import type { Manifest } from "../../../../../../lib/cluster/data/backup/archive.ts";
import { restoreInPlace } from "../../../../../../lib/cluster/data/backup/inPlace.ts";
import { labels } from "../../../../support/cluster.ts";
import { refusal } from "../../../../support/fakeEngine.ts";
import { noClaim } from "../../../../../support/noClaim.ts";

const [data, logs] = ["serf-test-db-1-data", "serf-test-db-1-logs"];
const manifest: Manifest = {
  format: 1,
  group: "db",
  volumes: [{ name: "db-1-data", path: "/data" }, { name: "db-1-logs" }],
  omissions: [],
};
const restored = { [data]: { rows: "saved" }, [logs]: { log: "saved too" } };

let engine: CopyingEngine;
beforeEach(() => {
  engine = new CopyingEngine();
});

async function restore(
  changes: Partial<Manifest> = {},
  {
    provideImage = () => Promise.resolve("attributes"),
    signal = new AbortController().signal,
  } = {},
) {
  const file = await backupFile(manifest, {
    "db-1-data/rows": "saved",
    "db-1-logs/log": "saved too",
  });
  const target = { prefix: "serf-test", labels, provideImage, claim: noClaim, group: "db", file };
  const site = { engines: [engine] as const, owner: { labels, recorded: new Set<string>() } };
  const parts = [{ engine, manifest: { ...manifest, ...changes } }];
  return (await restoreInPlace({ ...target, ...site, parts, previousFile: undefined }, signal))
    .restored;
}

function failWhenWritten(): void {
  engine.duringCopy = (direction) => {
    if (direction === "in") throw new Error("no space left");
  };
}

test("new volumes get the data, and the labels by which the stack finds them", async () => {
  expect(await restore()).toEqual([data, logs]);
  expect(engine.data).toEqual(restored);
  expect(engine.volumes.map((volume) => volume.labels)).toEqual([
    { ...labels, "serf.group": "db", "serf.path": "/data" },
    { ...labels, "serf.group": "db" },
  ]);
  expect([engine.containers, engine.printed]).toEqual([[], [expect.stringMatching(/^Restoring /)]]);
});

test.each([labels, {}])("an empty volume with the labels %j is filled", async (found) => {
  engine.addVolume(data, found);
  await restore();
  expect(engine.data).toEqual(restored);
});

test.each([
  ["running", {}],
  ["running", { log: "newer" }],
  ["paused", {}],
  ["restarting", {}],
] as const)(
  "a volume that a %s container uses is refused, with the files %j",
  async (state, files) => {
    engine.fill(logs, files, labels);
    engine.addContainer("app", { state, volumes: { "/logs": logs } });
    await expect(restore()).rejects.toThrow(
      `The volume ${logs} is in use, so nothing was restored`,
    );
    expect(engine.data).toEqual({ [logs]: files });
  },
);

test.each([labels, {}])("a volume with data and the labels %j is refused", async (found) => {
  engine.addVolume(data, labels);
  engine.fill(logs, { ".hidden": "newer" }, found);
  await expect(restore()).rejects.toThrow(
    new RegExp(
      `^The volume ${logs} has data, so nothing was restored\\. .* add --in-place.* run \`docker volume rm ${logs}\` first\\.$`,
    ),
  );
  expect(engine.data).toEqual({ [data]: {}, [logs]: { ".hidden": "newer" } });
  expect(engine.containers).toEqual([]);
});

test("a volume that cannot be read does not count as empty", async () => {
  engine.addVolume(data, labels);
  engine.duringCopy = (direction) => {
    if (direction === "out") throw new Error("connection lost");
  };
  await expect(restore()).rejects.toThrow("connection lost");
  expect(engine.data).toEqual({ [data]: {} });
});

test("another stack's volume is refused, even if it is empty", async () => {
  engine.addVolume(data, { ...labels, "serf.stack": "other" });
  await expect(restore()).rejects.toThrow(`${data} does not belong to this stack`);
  expect(engine.changes).toEqual([]);
});

test("only the volumes that are asked for are restored", async () => {
  engine.fill(logs, { log: "newer" }, labels);
  await restore({ volumes: [{ name: "db-1-data" }] });
  expect(engine.data).toEqual({ [data]: { rows: "saved" }, [logs]: { log: "newer" } });
});

test("a restore that fails leaves no volume with a part of the data", async () => {
  failWhenWritten();
  await expect(restore()).rejects.toThrow(/^no space left. db has the data that it had before/);
  expect([engine.volumes, engine.containers]).toEqual([[], []]);
});

test("neither does one that is interrupted", async () => {
  await expect(restore({}, { signal: AbortSignal.abort() })).rejects.toThrow("aborted");
  expect([engine.volumes, engine.containers]).toEqual([[], []]);
});

test("if the volumes cannot be removed, the journal stays for the next command", async () => {
  engine.answers[`DELETE /volumes/${logs}`] = refusal(500, "busy");
  failWhenWritten();
  await expect(restore()).rejects.toThrow(/^no space left.*could not clean up.*busy/);
  expect(Object.keys(engine.data)).toEqual(["serf-test.restore-old", logs]);
});

test("files are not restored without the ACLs that restrict them", async () => {
  const provideImage = () => Promise.reject(new Error("no registry"));
  await expect(restore({ hasAttributes: true }, { provideImage })).rejects.toThrow("no registry");
  engine.report = { error: "read-only" };
  await expect(restore({ hasAttributes: true })).rejects.toThrow("cannot be set: read-only");
  expect(engine.volumes).toEqual([]);
});

test("what the backup lacks or the engine refuses is said", async () => {
  engine.report = { failed: { count: 1, first: "db-1-data/rows" } };
  await restore({ hasAttributes: true, omissions: ["The backup has zeros."] });
  expect(engine.printed.slice(1)).toEqual([
    expect.stringContaining("refused ACLs or extended attributes of db-1-data/rows"),
    "The backup has zeros.",
  ]);
});
