import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// An app never starts without its data unless the user asks for that. The tests run in order.
// test/unit/index.data.test.ts has all the refusals that precede any resource.

const stack = "e2e-data-guard";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const loss = "groups.db.app would start without its data in /data";
const volume = (name: string) => `serf-${stack}-${name}`;

const groupOf = (app: object, count = 1) => scriptedGroup(idle, { minUptime: 0, ...app }, count);
const db = (app: object) => groupOf({ build: "./keeping", ...app });
const rows = (group: string, folder: string) => site.exec(group, `cat ${folder}/rows || echo none`);

const volumes = { db: "/data", moving: "/x", sharing: "/s" };
const old = { volumes: { rows: "/rows", spare: "/spare" } };
const groups = { db: db({ volumes }), cache: db({}), old: groupOf(old) };

beforeAll(async () => {
  site.writeImage("keeping", "VOLUME /data");
  site.declare(groups);
  await site.start();
  await site.pulumi.select();
  await site.exec("db", "for name in data x s; do echo $name > /$name/rows; done");
  await site.exec("cache", "echo cached > /data/rows");
  await site.exec("old", "echo old > /rows/rows");
});

test("a volume cannot be moved off the image's data folder, and the error is printed once", async () => {
  site.declare({ ...groups, db: db({ volumes: { ...volumes, db: "/date" } }) });
  const output = await site.pulumi.fail("up", ...atOnce);
  expect(output.split("Diagnostics:").at(-1)!.split(loss)).toHaveLength(2);
  expect(output).not.toContain("error serializing");
});

test("a renamed group whose image declares the folder is refused, also with another image", async () => {
  site.writeImage("newer", "VOLUME /data", "ENV VERSION=2");
  site.declare({ db: groups.db, old: groups.old, store: groupOf({ build: "./newer" }) });
  expect(await site.refuse()).toMatch(/groups\.store\.app .* \/data.*-cache-1-data/);
  expect(await rows("cache", "/data")).toBe("cached");
});

const rearranged = { volumes: { moving: "/y" }, sharedVolumes: { sharing: "/s" } };

test("a volume can move to another folder, become shared, or be detached", async () => {
  site.declare({
    db: db({ ...rearranged, detachedVolumes: { db: "/data" } }),
    old: groupOf(old, 0),
  });
  await site.start();
  const found = await Promise.all(["/x", "/y", "/s", "/data"].map((path) => rows("db", path)));
  expect(found).toEqual(["none", "x", "s", "none"]);
});

test("the commands name the volumes of removed instances, but not one that an image's folder uses", async () => {
  expect(await project.succeed("stacks")).toMatch(
    new RegExp(`Stack ${stack} keeps data in .*\`docker volume rm [^\`]*${volume("old-1-rows")}`),
  );
  expect((await project.run("drift", "--stack", stack)).output).not.toMatch(
    /volume rm .*-db-1-data/,
  );
});

test("a detached volume and a removed group get their data back, but a new name does not", async () => {
  // The state has to forget a kept volume that the user removes.
  await docker(["volume", "rm", volume("old-1-spare")]);
  site.declare({
    db: db({
      ...rearranged,
      volumes: { db: "/data", moving: "/y" },
      detachedVolumes: { data: "/data" },
    }),
    cache: groups.cache,
    renamed: groupOf({ volumes: { rows: "/rows" }, detachedVolumes: { "old/rows": "/rows" } }),
  });
  await site.start();
  expect([await rows("db", "/data"), await rows("cache", "/data")]).toEqual(["data", "cached"]);
  expect(await site.exec("renamed", "ls /rows")).toBe("");
  await project.expectNoChange(stack);
});

test("a group that gets its name back finds its data, if it gives up the newer data", async () => {
  const detachedVolumes = { "renamed/rows": "/rows" };
  site.declare({
    old: groupOf({ volumes: { rows: "/rows" }, detachedVolumes }),
    cache: groups.cache,
  });
  await site.start();
  expect(await rows("old", "/rows")).toBe("old");
});

test("a folder of the image lasts unless detachedVolumes says that it need not", async () => {
  const replaceAfterWriting = async (app: object) => {
    await site.exec("cache", "echo written > /data/rows");
    site.declare({ cache: db(app) });
    await site.start();
    return await rows("cache", "/data");
  };
  const detachedVolumes = { data: "/data" };
  expect(await replaceAfterWriting({ detachedVolumes, user: "0" })).toBe("none");
  await project.expectNoChange(stack);
  expect(await replaceAfterWriting({ detachedVolumes })).toBe("none");
  // The volume that was given up has stayed.
  expect(await replaceAfterWriting({})).toBe("written");
});
