import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { verifyArchive } from "../../../lib/cluster/data/backup/archive.ts";
import { type BackupSource, writeBackup } from "../../../lib/cluster/data/backup/backup.ts";
import { findPaused, pauseProcesses } from "../../../lib/cluster/data/backup/pause.ts";
import { clientEngine, type Engine } from "../../../lib/docker/engine.ts";
import { inspect } from "../../../lib/docker/inventory.ts";
import { pause, run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { randomNumbers } from "../../support/random.ts";
import { attributesImage } from "../support/backups.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { temporaryFolder } from "../support/stack.ts";
import { noClaim } from "../../support/noClaim.ts";

// A backup has the files of one moment or does not exist, whenever a container that writes to them starts.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);
const prefix = `backup-test-${randomUUID()}`;
const writer = `${prefix}-job`;
const volume = `${prefix}-db-1-data`;
const folder = temporaryFolder();
const file = join(folder, "db.tar.gz");

/** Runs before each request to the engine. */
const hooks: { before?: ((request: string) => unknown) | undefined } = {};

const { client } = clientEngine();
const engine: Engine = {
  ...clientEngine(),
  client: {
    request: async (request) => {
      await hooks.before?.(`${request.method} ${request.path}`);
      return await client.request(request);
    },
    upgrade: (request) => client.upgrade(request),
    apiVersion: () => client.apiVersion(),
  },
};

const source: BackupSource = {
  group: "db",
  prefix,
  volumes: [{ name: volume, labels: {}, engine }],
  provideImage: attributesImage,
  claim: noClaim,
};

/** Runs `work` once, before the first request that matches. */
function before(pattern: RegExp, work: () => unknown): void {
  hooks.before = (request) => {
    if (!pattern.test(request)) return undefined;
    hooks.before = undefined;
    return work();
  };
}

/** The last request before the copy, when the writers are paused. */
const beforeCopy = /^PUT .*\/archive/;

beforeAll(async () => {
  const options = ["--network=none", `--volume=${volume}:/data`, "--workdir=/data"];
  const shell = [...options, await busyboxImage(), "sh", "-c"];
  // The large file is copied between the two counters. The last one is equal to the first, or one behind.
  const fill = "echo 1000000 | tee first last; head -c 30000000 /dev/urandom > large";
  const count = `n=$(cat last); while :; do n=$((n + 1)); echo $n 1<>first; echo $n 1<>last; usleep 5000; done`;
  await docker(["run", "--rm", ...shell, fill], 60_000);
  await docker(["create", `--name=${writer}`, ...shell, count], 60_000);
  await attributesImage();
}, 600_000);

beforeEach(reset);

afterAll(async () => {
  await docker(["rm", "--force", writer], 60_000);
  await docker(["volume", "rm", volume], 60_000);
});

async function reset(): Promise<void> {
  hooks.before = undefined;
  await docker(["stop", "-t", "0", writer], 60_000);
  rmSync(file, { force: true });
}

const backUp = () => writeBackup(source, file, new AbortController().signal);
const startWriter = () => docker(["start", writer], 60_000);
const writerStatus = async () => (await inspect(clientEngine(), writer)).State.Status;

async function expectConsistentBackup(): Promise<void> {
  const counters = ["first", "last"].map((name) => `backup/volumes/db-1-data/${name}`);
  const content = await run("tar", ["-xzOf", file, ...counters], { timeout: 60_000 });
  const [first, last] = content.split("\n").map(Number);
  expect([0, 1]).toContain(first! - last!);
}

test("a container that has started since it was listed is paused for the copy", async () => {
  before(
    new RegExp(`^GET /containers/${(await inspect(clientEngine(), writer)).Id}/json`),
    startWriter,
  );
  await backUp();
  await expectConsistentBackup();
  expect(await writerStatus()).toBe("running");
});

const processStates = () => docker(["top", writer, "-o", "pid,state"], 60_000);

test("a paused container writes nothing, and goes on afterwards", async () => {
  const counter = () => docker(["cp", `${writer}:/data/last`, "-"], 60_000);
  await startWriter();
  const resume = await pauseProcesses(
    engine,
    noClaim,
    await attributesImage(),
    (await inspect(engine, writer)).Id,
  );
  const atPause = await counter();
  await pause(500);
  const [later, paused] = [await counter(), await findPaused([engine])];
  expect(await resume()).toBe(true);
  expect(later).toBe(atPause);
  expect(paused).toContain((await inspect(engine, writer)).Id);
  await expect.poll(counter).not.toBe(atPause);
});

test("an interruption resumes the writers at once, although the backup waits for the engine", async () => {
  const interruption = new AbortController();
  const stalled: PromiseWithResolvers<void> = Promise.withResolvers();
  const answer: PromiseWithResolvers<void> = Promise.withResolvers();
  await startWriter();
  before(beforeCopy, () => {
    stalled.resolve();
    return answer.promise;
  });
  const outcome = writeBackup(source, file, interruption.signal).catch(String);
  onTestFinished(async () => {
    answer.resolve();
    await outcome;
  });
  await stalled.promise;
  expect(await processStates()).toMatch(/ t$/m);
  interruption.abort();
  await expect.poll(processStates).not.toMatch(/ t$/m);
  answer.resolve();
  expect(await outcome).toContain("AbortError");
  expect(readdirSync(folder)).toEqual([]);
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

/** Creates another container with the volume, for the current test. */
async function createOther(): Promise<string> {
  const args = [
    "create",
    "--network=none",
    `--volume=${volume}:/data`,
    await busyboxImage(),
    "true",
  ];
  const id = (await docker(args, 60_000)).trim();
  onTestFinished(async () => {
    await docker(["rm", "--force", id], 60_000);
  });
  return id;
}

test.each(["listed", "paused"])(
  "a stopped container may be removed when the writers are %s, as after a release",
  async (moment) => {
    const previous = await createOther();
    await startWriter();
    before(moment === "listed" ? new RegExp(previous) : beforeCopy, () =>
      docker(["rm", previous], 60_000),
    );
    await backUp();
    expect(hooks.before).toBeUndefined();
    await expectConsistentBackup();
  },
);

test.each([
  ["a paused container is stopped", () => docker(["stop", "-t", "0", writer], 60_000)],
  ["a new container runs", async () => docker(["start", "--attach", await createOther()], 60_000)],
])("there is no backup if %s during the copy", async (_, change) => {
  await startWriter();
  before(beforeCopy, change);
  await expect(backUp()).rejects.toThrow("ran during the copy");
  expect(readdirSync(folder)).toEqual([]);
});

test("there is no backup if a file changes unseen during the copy", async () => {
  await startWriter();
  before(beforeCopy, async () =>
    docker(
      ["run", "--rm", `--volume=${volume}:/data`, await busyboxImage(), "touch", "/data/first"],
      60_000,
    ),
  );
  await expect(backUp()).rejects.toThrow("changed during the copy");
  expect(readdirSync(folder)).toEqual([]);
});

test("a complete backup is kept if a helper's removal times out, and the advice cleans up", async () => {
  const printed = vi.spyOn(console, "error");
  onTestFinished(() => printed.mockRestore());
  await startWriter();
  before(/^DELETE /, () => Promise.reject(new Error("did not answer in time")));
  await backUp();
  await expectConsistentBackup();
  const advice = [...printed.mock.calls.join().matchAll(/`docker ([^`]+)`/g)].map(
    ([, command]) => command!,
  );
  expect(advice).not.toEqual([]);
  for (const command of advice) await docker(command.split(" "), 60_000);
  expect(await writerStatus()).toBe("running");
});

test("a complete backup is kept if its name is taken meanwhile", async () => {
  const partial = `${file}.${process.pid}.partial`;
  onTestFinished(() => rmSync(partial));
  before(beforeCopy, () => writeFileSync(file, "other"));
  await expect(backUp()).rejects.toThrow(partial);
  expect(readFileSync(file, "utf8")).toBe("other");
  expect((await verifyArchive(partial))[0].group).toBe("db");
});
