import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { fieldOf, remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { SecondEngine } from "../engines/secondEngine.ts";
import { scriptedGroup, ScriptedStack } from "./scripted.ts";

// Backups of an app that keeps writing to two volumes. The tests run in order.

const stack = "e2e-backup";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
// File names are relative to the folder in which npm was started.
project.variables = { INIT_CWD: project.dir };
const site = new ScriptedStack(project, stack);
const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);
const refuse = (name: string, ...args: string[]) => project.refuse(name, ...args, "--stack", stack);

/** At any moment the counter in /b is that in /a or one behind. A new container saves what it has found. */
const script = `trap 'exit 0' TERM; cat /a/count /b/count > /found; n=0
while :; do n=$((n + 1)); for folder in /a /b; do echo $n > $folder/next; mv $folder/next $folder/count; done; usleep 5000; done`;

const groups = {
  db: scriptedGroup(script, { minUptime: 0, volumes: { a: "/a" }, sharedVolumes: { b: "/b" } }),
};

const listing = "stat -c '%N %a %u:%g' /a /a/link /a/large; md5sum /a/large";
let original: string;

beforeAll(async () => {
  site.declare(groups);
  await site.start();
  await site.exec(
    "db",
    "head -c 40000000 /dev/urandom > /a/large; ln -s large /a/link; chown 70:71 /a /a/large; chmod 700 /a",
  );
  original = await site.exec("db", listing);
});

const status = async () => await fieldOf((await site.running("db"))[0]!, "State.Status");

test("an interrupted backup leaves no file, and the app continues", async () => {
  const { child, ended } = project.start("backup", "db", "db.tar.gz", "--stack", stack);
  await expect
    .poll(() => readdirSync(project.dir).join(), { timeout: 60_000, interval: 20 })
    .toContain(".partial");
  child.kill("SIGTERM");
  expect((await ended).code).not.toBe(0);
  expect(readdirSync(project.dir).join()).not.toContain("db.tar.gz");
  expect(await status()).toBe("running");
});

test("a backup is a private file, and never overwrites one", async () => {
  expect(await run("backup", "db", "db.tar.gz")).toContain(
    `serf-${stack}-db-0-b, serf-${stack}-db-1-a to db.tar.gz`,
  );
  expect(await status()).toBe("running");
  expect(statSync(project.path("db.tar.gz")).mode & 0o777).toBe(0o600);
  expect(await refuse("backup", "db", "db.tar.gz")).toContain("must be a new file");
  expect(await refuse("backup", "web", "web.tar.gz")).toMatch(
    /APP must be a group that has volumes.*"web"/,
  );
  expect(existsSync(project.path("web.tar.gz"))).toBe(false);
});

test("a backup waits for a release, after which Pulumi removes the previous container", async () => {
  const [previous] = await site.running("db");
  site.declare({
    db: {
      ...groups.db,
      app: { ...groups.db.app, minUptime: 20, startTimeout: 60, environment: { VERSION: "2" } },
    },
  });
  const up = site.start();
  await expect.poll(() => site.running("db"), { timeout: 300_000 }).not.toContain(previous);
  const [output] = await Promise.all([run("backup", "db", "waited.tar.gz"), up]);
  expect(output).toContain("to waited.tar.gz");
  expect(await status()).toBe("running");
  site.declare(groups);
});

test("a restore refuses a volume that is in use or has data, another app's backup and a truncated one", async () => {
  expect(await refuse("restore", "db", "db.tar.gz")).toContain(
    "is in use, so nothing was restored",
  );
  await run("stop");
  expect(await refuse("restore", "db", "db.tar.gz")).toContain("has data, so nothing was restored");
  await run("stop", "--volumes", "--yes");
  expect(await refuse("restore", "web", "db.tar.gz")).toContain("is a backup of db");
  writeFileSync(
    project.path("cut.tar.gz"),
    readFileSync(project.path("db.tar.gz")).subarray(0, -5),
  );
  expect(await refuse("restore", "db", "cut.tar.gz")).toContain("is not a complete backup");
  expect(await remainsOf(stack)).toEqual([]);
});

test("the restored volumes have the files, owners and permissions of one moment", async () => {
  await run("restore", "db", "db.tar.gz");
  await site.start();
  expect(await site.exec("db", listing)).toBe(original);
  const [a, b] = (await site.exec("db", "cat /found")).split("\n").map(Number);
  expect([0, 1]).toContain(a! - b!);
  await project.expectNoChange(stack);
  await run("stop", "--volumes", "--yes");
  expect(await remainsOf(stack)).toEqual([]);
});

describeUnless(whyHostsUnavailable(), "an engine behind SSH", () => {
  let engine: SecondEngine;
  beforeAll(async () => {
    engine = await SecondEngine.start();
  });
  afterEach(() => vi.unstubAllEnvs());
  afterAll(() => engine.stop());

  test("gets a backup, and gives it back", async () => {
    for (const [name, value] of Object.entries(engine.ssh.env)) vi.stubEnv(name, value);
    site.declare(groups, { dockerHost: engine.ssh.host });
    await run("restore", "db", "db.tar.gz");
    expect(await engine.docker(["volume", "ls", "--quiet"])).toBe(
      `serf-${stack}-db-0-b\nserf-${stack}-db-1-a\n`,
    );
    await run("backup", "db", "remote.tar.gz");
    expect(await engine.docker(["ps", "--all", "--quiet"])).toBe("");
    vi.unstubAllEnvs();
    site.declare(groups);
    await run("restore", "db", "remote.tar.gz");
    await site.start();
    expect(await site.exec("db", listing)).toBe(original);
  });
});
