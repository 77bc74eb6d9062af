import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type BackupSource, writeBackup } from "../../../lib/apps/backup/backup.ts";
import { inspect, listContainers } from "../../../lib/docker/inventory.ts";
import { docker, pause, run } from "../../../lib/host/run.ts";
import { randomNumbers } from "../../support/random.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { temporaryFolder } from "../support/stack.ts";

// A backup has the files of one moment or does not exist, whenever a container that writes to them starts.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const prefix = `backup-test-${randomUUID()}`;
const writer = `${prefix}-job`;
const volume = `${prefix}-db-1-data`;
const folder = temporaryFolder();
const file = join(folder, "db.tar.gz");

/** Listed before the writer has ever started. */
let source: BackupSource;

beforeAll(async () => {
  const options = ["--network=none", `--volume=${volume}:/data`, "--workdir=/data"];
  const shell = [...options, await busyboxImage(), "sh", "-c"];
  // The large file is copied between the two counters. The last one is equal to the first, or one behind.
  const fill = "echo 1000000 | tee first last; head -c 30000000 /dev/urandom > large";
  const count = `n=$(cat last); while :; do n=$((n + 1)); echo $n 1<>first; echo $n 1<>last; usleep 5000; done`;
  await docker(["run", "--rm", ...shell, fill], 60_000);
  await docker(["create", `--name=${writer}`, `--label=test=${prefix}`, ...shell, count], 60_000);
  const containers = await listContainers({ test: prefix });
  source = { group: "db", prefix, volumes: [{ name: volume, labels: {} }], containers };
});

beforeEach(reset);

afterAll(async () => {
  await docker(["rm", "--force", writer], 60_000);
  await docker(["volume", "rm", volume], 60_000);
});

async function reset(): Promise<void> {
  await docker(["stop", "-t", "0", writer], 60_000);
  rmSync(file, { force: true });
}

const backUp = () => writeBackup(source, file, new AbortController().signal);
const startWriter = () => docker(["start", writer], 60_000);
const writerStatus = async () => (await inspect(writer)).State.Status;

async function expectConsistentBackup(): Promise<void> {
  const counters = ["first", "last"].map((name) => `backup/volumes/db-1-data/${name}`);
  const content = await run("tar", ["-xzOf", file, ...counters], { timeout: 60_000 });
  const [first, last] = content.split("\n").map(Number);
  expect([0, 1]).toContain(first! - last!);
}

test("a container that has started since it was listed is paused for the copy", async () => {
  await startWriter();
  await backUp();
  await expectConsistentBackup();
  expect(await writerStatus()).toBe("running");
});

test("a container that the user has paused stays paused", async () => {
  await startWriter();
  await docker(["pause", writer], 60_000);
  await backUp();
  await expectConsistentBackup();
  expect(await writerStatus()).toBe("paused");
  await docker(["unpause", writer], 60_000);
});

test(`a start at any moment gives a consistent backup or none (SERF_RANDOM_SEED=${randomSeed})`, async () => {
  const began = Date.now();
  await backUp();
  const duration = Date.now() - began;
  for (let round = 0; round < 6; round++) {
    await reset();
    const [outcome] = await Promise.all([
      backUp().then(() => "written", String),
      pause((random() * duration) / 2).then(startWriter),
    ]);
    expect(outcome).toMatch(existsSync(file) ? /^written$/ : `${writer} ran during the copy`);
    expect(readdirSync(folder).join()).not.toContain(".partial");
    expect(await writerStatus()).toBe("running");
    if (existsSync(file)) await expectConsistentBackup();
  }
});
