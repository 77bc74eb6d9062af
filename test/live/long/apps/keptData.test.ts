import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { verifyArchive } from "../../../../lib/cluster/data/backup/archive.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersOf, fieldOf, remainsOf } from "../../support/inspect.ts";
import { Project } from "../../support/project.ts";
import { checkOutReleased } from "../../support/released.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// A group's data is what its containers mount, whatever the names and labels of the volumes. It outlives the stack and
// its state, and comes back from a backup. The tests run in order.

/** The first release with backups. It chose volumes by their names and labels. */
const releasedWithBackups = "bf418d41";

const stack = "e2e-app-data";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);
const volume = (name: string) => `serf-${stack}-${name}`;
const rows = (group: string, folder = "/data") => site.exec(group, `cat ${folder}/rows`);
const status = async () => await fieldOf((await site.running("db"))[0]!, "State.Status");
const archived = async (file: string) =>
  (await verifyArchive(project.path(file)))[0].volumes.map(({ name }) => name);

async function inVolume(name: string, script: string): Promise<string> {
  const options = ["--rm", `--volume=${volume(name)}:/data`, await busyboxImage()];
  return (await docker(["run", ...options, "sh", "-c", script], 60_000)).trim();
}

/** The volumes that a command's note about kept data names. */
function keptIn(output: string): string[] {
  const note = `Stack ${stack} keeps data in .*, for groups that start again. \`docker volume rm ([^\`]+)\` deletes`;
  return new RegExp(note).exec(output)?.[1]!.split(" ").sort() ?? [];
}

const db = (app: object = {}, count = 1) =>
  scriptedGroup(idle, { minUptime: 0, volumes: { data: "/data", logs: "/logs" }, ...app }, count);
const groups = { db: db(), "db-2": scriptedGroup(idle, { minUptime: 0, build: "./keeping" }) };

/** The user creates it, so it has no labels. */
const usersVolume = volume("db-1-data");
const labelled = ["db-1-logs", "db-2-1-data"].map(volume);

beforeAll(async () => {
  site.writeImage("keeping", "VOLUME /data");
  // As docs/containers/data.md says.
  await inVolume("db-1-data", "echo copied > /data/rows");
  site.declare(groups);
  await site.start();
  await site.exec("db", "echo log > /logs/rows");
  await site.exec("db-2", "echo second > /data/rows");
});

afterAll(async () => {
  const containers = Object.values(await containersOf(stack));
  if (containers.length > 0) await docker(["rm", "--force", ...containers], 120_000);
  await docker(["volume", "rm", "--force", usersVolume], 60_000);
});

test("status shows the volumes of each group", async () => {
  expect((await project.json<Status>("status", "--stack", stack)).volumes).toEqual([
    { group: "db", name: usersVolume, path: "/data" },
    { group: "db", name: volume("db-1-logs"), path: "/logs" },
    { group: "db-2", name: volume("db-2-1-data"), path: "/data" },
  ]);
});

test("an interrupted backup leaves no file, and the app continues", async () => {
  // So that the copy lasts long enough to be interrupted.
  await site.exec("db", "head -c 40000000 /dev/urandom > /logs/large");
  const { child, ended } = project.start("backup", "db", "db.tar.gz", "--stack", stack);
  await expect
    .poll(() => readdirSync(project.dir).join(), { timeout: 300_000, interval: 20 })
    .toContain(".partial");
  child.kill("SIGTERM");
  expect((await ended).code).not.toBe(0);
  expect(readdirSync(project.dir).join()).not.toContain("db.tar.gz");
  expect(await status()).toBe("running");
  await site.exec("db", "rm /logs/large");
});

test("a backup waits for a release, and neither takes nor pauses a group with a similar name", async () => {
  const [previous] = await site.running("db");
  site.declare({
    ...groups,
    db: db({ minUptime: 20, startTimeout: 60, environment: { VERSION: "2" } }),
  });
  // After the release, Pulumi removes the previous container.
  const up = site.start();
  await expect.poll(() => site.running("db"), { timeout: 300_000 }).not.toContain(previous);
  const [output] = await Promise.all([run("backup", "db", "db.tar.gz"), up]);
  expect(output).toContain(`${usersVolume}, ${volume("db-1-logs")} to db.tar.gz`);
  expect(await archived("db.tar.gz")).toEqual(["db-1-data", "db-1-logs"]);
  expect(output.match(/(?<=Pausing )\S+/g)).toEqual([expect.stringMatching(/^db-1-app|-db-1-app/)]);
  expect(await status()).toBe("running");
  site.declare(groups);
});

test("`npm stop` keeps the data, the commands say so, and a backup still has it", async () => {
  expect(keptIn(await run("stop"))).toEqual([usersVolume, ...labelled]);
  expect(keptIn(await project.succeed("stacks"))).toEqual(labelled);
  expect(keptIn((await project.run("drift", "--stack", stack)).output)).toEqual(
    expect.arrayContaining(labelled),
  );
  expect((await remainsOf(stack)).sort()).toEqual(labelled.map((name) => `volume ${name}`));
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
  await inVolume("db-2-1-data", "echo newer > /data/rows");
  await docker(["volume", "rm", volume("db-1-logs")]);
  const output = await run("restore", "db", "old.tar.gz");
  expect(output).toContain(`Restored ${volume("db-1-logs")}.`);
  expect(output).toContain("ACL");
  expect(output).not.toContain("volume rm");
});

test("the stack's next state reuses the volumes, and still tracks them after a refresh", async () => {
  // The second instance's names begin like those of the other group.
  site.declare({ ...groups, db: db({}, 2) });
  await site.start();
  expect([await inVolume("db-1-logs", "cat /data/rows"), await rows("db-2")]).toEqual([
    "log",
    "newer",
  ]);
  // Pulumi then reads the labels of the volumes, which name another state or none.
  await run("pulumi", "refresh", "--yes");
  await project.expectNoChange(stack);
  await run("drift");
  await run("stop");
  expect(await inVolume("db-1-logs", "cat /data/rows")).toBe("log");
  expect(await inVolume("db-2-1-data", "cat /data/rows")).toBe("newer");
});

test("another clone deletes the data only with --state", async () => {
  const other = new Project();
  other.configure(stack, { hostAgent: false, joiners: 0 });
  const deleteData = ["--volumes", "--yes", "--stack", stack];
  const refusal = await other.refuse("stop", ...deleteData);
  expect(refusal).toMatch(
    /The engine has the stack e2e-app-data of .+, created .*with its state in/,
  );
  const states = refusal.match(/--state=?\s[\w-]+/g)!.flatMap((option) => option.split(" "));
  await other.succeed("stop", ...deleteData, ...states);
  expect(await remainsOf(stack)).toEqual([]);
  await other.remove();
});

describe("data in a shared volume or a host folder", () => {
  const folder = temporaryFolder();
  /** Notes its version in its data, as a migration would. */
  const migrating = (name: string, app: object) =>
    scriptedGroup(`echo $VERSION >> /db/rows; [ $VERSION != broken ] || exit 1; ${idle}`, {
      build: `./${name}`,
      minUptime: 2,
      stopFirst: true,
      ...app,
    });
  const apps = {
    ...groups,
    wiki: migrating("wiki", { sharedVolumes: { db: "/db" } }),
    notes: migrating("notes", { hostFolders: { "/db": folder } }),
    sidecar: scriptedGroup(idle, {
      minUptime: 0,
      sharedVolumes: { "wiki/db": "/wiki" },
      hostFolders: { "/notes": `${folder}:ro` },
    }),
  };
  const refuse = (name: string, ...args: string[]) =>
    project.refuse(name, ...args, "--stack", stack);
  /** The versions that have started on the data of `wiki` and of `notes`, without repetitions. */
  const writers = async () =>
    [await rows("sidecar", "/wiki"), readFileSync(join(folder, "rows"), "utf8").trim()].map(
      (text) =>
        text
          .split("\n")
          .filter((line, index, lines) => line !== lines[index - 1])
          .join(" "),
    );

  test("starts beside the other groups' data, which can be restored, but not over the user's volume", async () => {
    site.declare(groups);
    expect(await project.refuse("restore", "db", "db.tar.gz", "--stack", stack)).toContain(
      `${usersVolume} has data`,
    );
    await inVolume("db-1-data", "rm /data/rows");
    await run("restore", "db", "db.tar.gz");
    await run("restore", "db-2", "old.tar.gz");
    for (const name of ["wiki", "notes"]) site.writeImage(name, "ENV VERSION=1");
    site.declare(apps);
    await site.start();
    expect([await rows("db"), await rows("db", "/logs"), await rows("db-2")]).toEqual([
      "copied",
      "log",
      "second",
    ]);
    await project.expectNoChange(stack);
  });

  test("gets no previous image back when a release fails", async () => {
    const [previous] = await site.running("notes");
    site.writeImage("wiki", "ENV VERSION=2");
    site.writeImage("notes", "ENV VERSION=broken");
    const output = await site.refuse();
    expect(output).toMatch(/wiki stays at its new version[^]*notes may be down/);
    expect(await writers()).toEqual(["1 2", "1 broken"]);
    expect(await fieldOf(previous!, "HostConfig.RestartPolicy.Name")).toBe("no");
    expect(await site.running("notes")).toEqual([]);
  });

  test("gets it back only by a rollback that names its app", async () => {
    expect(await refuse("rollback")).toContain("A rollback would also start notes");
    await run("rollback", "notes");
    expect(await writers()).toEqual(["1 2", "1 broken 1"]);
  });

  test("is named by a backup that lacks it", async () => {
    expect(await refuse("backup", "notes", "none.tar.gz")).toContain(`the host folder ${folder}`);
  });
});

test("`stop --volumes` removes the data, except the user's volume, and says so", async () => {
  expect(keptIn(await run("stop", "--volumes"))).toEqual([usersVolume]);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await inVolume("db-1-data", "cat /data/rows")).toBe("copied");
});
