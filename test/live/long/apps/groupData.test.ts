import { afterAll, beforeAll, expect, test } from "vitest";
import type { Status } from "../../../../cli/support/status/screen.ts";
import { verifyArchive } from "../../../../lib/apps/backup/archive.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersOf } from "../../support/inspect.ts";
import { Project } from "../../support/project.ts";
import { checkOutReleased } from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// A group's data is what its containers mount, whatever the names and labels of the volumes. The tests run in order.

/** The first release with backups. It chose volumes by their names and labels. */
const releasedWithBackups = "bf418d41";

const stack = "e2e-group-data";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
project.variables = { INIT_CWD: project.dir };
const site = new ScriptedStack(project, stack);
const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);
const volume = (name: string) => `serf-${stack}-${name}`;
const rows = (group: string, folder = "/data") =>
  site.exec(group, `cat ${folder}/rows || echo none`);
const archived = async (file: string) =>
  (await verifyArchive(project.path(file))).volumes.map(({ name }) => name);

const groups = {
  db: scriptedGroup(idle, { minUptime: 0, volumes: { data: "/data", logs: "/logs" } }),
  "db-2": scriptedGroup(idle, { minUptime: 0, build: "./keeping" }),
};

beforeAll(async () => {
  site.writeImage("keeping", "VOLUME /data");
  // As docs/repository.md says.
  const mount = `--volume=${volume("db-1-data")}:/to`;
  await docker(
    ["run", "--rm", mount, await busyboxImage(), "sh", "-c", "echo copied > /to/rows"],
    60_000,
  );
  site.declare(groups);
  await site.start();
  await site.pulumi.select();
  await site.exec("db", "echo log > /logs/rows");
  await site.exec("db-2", "echo second > /data/rows");
});

afterAll(async () => {
  await project.run("stop", "--yes", "--stack", stack);
  await docker(["volume", "rm", "--force", volume("db-1-data")], 60_000);
});

test("a backup has a volume without labels, and neither takes nor pauses a group with a similar name", async () => {
  const output = await run("backup", "db", "db.tar.gz");
  expect(await archived("db.tar.gz")).toEqual(["db-1-data", "db-1-logs"]);
  expect(output.match(/(?<=Pausing )\S+/g)).toEqual([expect.stringMatching(/^db-1-app|-db-1-app/)]);
});

test("status shows the same volumes", async () => {
  expect((JSON.parse(await run("status", "--json")) as Status).volumes).toEqual([
    { group: "db", name: volume("db-1-data"), path: "/data" },
    { group: "db", name: volume("db-1-logs"), path: "/logs" },
    { group: "db-2", name: volume("db-2-1-data"), path: "/data" },
  ]);
});

test("a renamed group whose image declares the folder is refused, also by a preview", async () => {
  const before = await containersOf(stack);
  site.declare({ db: groups.db, store: groups["db-2"] });
  for (const output of [
    await site.pulumi.fail("up", ...atOnce),
    await project.refuse("preview", "--offline", "--summary", "--stack", stack),
  ]) {
    expect(output).toMatch(
      /groups\.store\.app .* \/data.*-db-2-1-data.*group db-2.*`detachedVolumes: \{ data: \/data \}`/,
    );
    expect(output).not.toContain("`volumes:");
  }
  expect(await containersOf(stack)).toEqual(before);
});

test("and so is one that gets another image at the same time", async () => {
  site.writeImage("newer", "VOLUME /data", "ENV VERSION=2");
  site.declare({ db: groups.db, store: scriptedGroup(idle, { build: "./newer" }) });
  expect(await site.refuse()).toMatch(/groups\.store\.app .* \/data.*-db-2-1-data/);
  expect(await rows("db-2")).toBe("second");
  site.declare(groups);
  await site.start();
});

test("stop names all volumes, and a backup of the stopped stack has them", async () => {
  const [removal] = /docker volume rm [^`]+/.exec(await run("stop"))!;
  expect(removal.split(" ").slice(3).sort()).toEqual(
    ["db-1-data", "db-1-logs", "db-2-1-data"].map(volume),
  );
  await run("backup", "db", "stopped.tar.gz");
  expect(await archived("stopped.tar.gz")).toEqual(["db-1-data", "db-1-logs"]);
});

test("an archive of the first release that also has another group's volume restores only the named group", async () => {
  const released = new Project(600_000);
  await checkOutReleased(released, releasedWithBackups);
  released.write(`Pulumi.${stack}.yaml`, project.read(`Pulumi.${stack}.yaml`));
  await released
    .succeed("backup", "db", project.path("old.tar.gz"), "--stack", stack)
    .finally(() => released.remove());
  expect(await archived("old.tar.gz")).toEqual(["db-1-logs", "db-2-1-data"]);
  const change = [
    `--volume=${volume("db-2-1-data")}:/data`,
    await busyboxImage(),
    "sh",
    "-c",
    "echo newer > /data/rows",
  ];
  await docker(["run", "--rm", ...change], 60_000);
  await docker(["volume", "rm", volume("db-1-logs")]);
  const output = await run("restore", "db", "old.tar.gz");
  expect(output).toContain(`Restored ${volume("db-1-logs")}.`);
  expect(output).toContain("ACL");
  expect(output).not.toContain("volume rm");
  // The second instance's names begin like those of the other group.
  site.declare({ ...groups, db: { ...groups.db, count: 2 } });
  await site.start();
  const first = await docker(
    [
      "run",
      "--rm",
      `--volume=${volume("db-1-logs")}:/logs`,
      await busyboxImage(),
      "cat",
      "/logs/rows",
    ],
    60_000,
  );
  expect([first, await rows("db-2")]).toEqual(["log\n", "newer"]);
});

test("`stop --volumes` leaves the user's volume and says so, and each group's data can be restored", async () => {
  expect(await run("stop", "--volumes", "--yes")).toContain(
    `\`docker volume rm ${volume("db-1-data")}\``,
  );
  expect(await project.refuse("restore", "db", "db.tar.gz", "--stack", stack)).toContain(
    `${volume("db-1-data")} has data`,
  );
  await docker(["volume", "rm", volume("db-1-data")]);
  await run("restore", "db", "db.tar.gz");
  await run("restore", "db-2", "old.tar.gz");
  site.declare(groups);
  await site.start();
  expect([await rows("db"), await rows("db", "/logs"), await rows("db-2")]).toEqual([
    "copied",
    "log",
    "second",
  ]);
  await project.expectNoChange(stack);
});

test("a group that is renamed while the stack is stopped starts with a warning", async () => {
  await run("stop");
  site.declare({ store: groups["db-2"] });
  expect(await site.start()).toMatch(
    /groups\.store\.app starts with an empty \/data.*-db-2-1-data/,
  );
});

test("also if the user has created its volume, and then a review has the warning too", async () => {
  await run("stop");
  await docker(["volume", "create", volume("own-1-rows")]);
  site.declare({ renamed: scriptedGroup(idle, { volumes: { rows: "/rows" } }) });
  const review = await run("preview", "--summary");
  await docker(["volume", "rm", volume("own-1-rows")]);
  expect(review).toMatch(/Warning: groups\.renamed\.app starts with an empty \/rows.*-own-1-rows/);
  expect(await run("preview", "--summary")).not.toContain("Warning");
});
