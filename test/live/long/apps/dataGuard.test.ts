import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { Project } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";
import { scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// An app never starts without its data unless the user asks for that. The tests run in order.

const stack = "e2e-data-guard";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const volumes = { db: "/data", x: "/x" };
const loss = "groups.db.app would start without its data in /data";

const groupOf = (app: object) =>
  scriptedGroup(serve(8000), { port: 8000, build: "./keeping", ...app });
const declare = (app: object) => site.declare({ db: groupOf(app) });
const stop = (...options: string[]) =>
  project.succeed("stop", "--yes", "--stack", stack, ...options);
const rows = (folder = "/data") => site.exec("db", `cat ${folder}/rows || echo none`);

const losing = {
  renamed: { volumes: { store: "/data", x: "/x" } },
  swapped: { volumes: { db: "/x", x: "/data" } },
  removed: { volumes: { x: "/x" } },
};

beforeAll(async () => {
  site.writeImage("keeping", "VOLUME /data");
  declare({ volumes });
  await site.start();
  await site.pulumi.select();
  await site.exec("db", "echo data > /data/rows; echo x > /x/rows");
});

test.each(Object.entries(losing))(
  "a volume that is %s is refused by `up` and by every preview",
  async (_, app) => {
    const before = await containersOf(stack);
    declare(app);
    const outputs = [
      await site.pulumi.fail("up", ...atOnce),
      await site.pulumi.fail("preview"),
      await project.refuse("preview", "--offline", "--summary", "--stack", stack),
    ];
    for (const output of outputs) {
      expect(output).toContain(loss);
      expect(output).toMatch(/`volumes: \{ db: \/data \}`.*`detachedVolumes: \{ db: \/data \}`/);
    }
    expect(await containersOf(stack)).toEqual(before);
  },
);

test("a renamed group is refused too", async () => {
  site.declare({ store: groupOf({ volumes }) });
  expect(await site.refuse()).toContain("groups.store.app would start without its data in /data");
});

test("a refresh and a destroy start nothing, and so are not refused", async () => {
  declare(losing.swapped);
  for (const command of ["refresh", "destroy"]) {
    await site.pulumi.succeed(command, "--run-program", "--preview-only");
  }
});

test("a volume cannot be moved off the image's data folder, and the error is printed once", async () => {
  declare({ volumes: { db: "/date", x: "/x" } });
  const output = await site.pulumi.fail("up", ...atOnce);
  expect(output.split("Diagnostics:").at(-1)!.split(loss)).toHaveLength(2);
  expect(output).not.toContain("error serializing");
});

test("a volume that moves to another folder is mounted only there", async () => {
  declare({ volumes: { db: "/data", x: "/y" } });
  await site.start();
  expect([await rows("/x"), await rows("/y")]).toEqual(["none", "x"]);
});

test("a volume that becomes shared keeps its data, also after a stop", async () => {
  declare({ volumes: { db: "/data" }, sharedVolumes: { x: "/y" } });
  await site.start();
  await project.expectNoChange(stack);
  await stop();
  await site.start();
  expect(await rows("/y")).toBe("x");
});

test.each(Object.entries(losing))(
  "a volume that is %s while the stack is stopped is refused",
  async (_, app) => {
    await stop();
    declare(app);
    expect(await site.refuse()).toContain(loss);
    expect(await containersOf(stack)).toEqual({});
  },
);

test("with detachedVolumes the app starts empty, and gets its data back when the setting is restored", async () => {
  declare({ ...losing.removed, detachedVolumes: { db: "/data" } });
  await site.start();
  expect(await rows()).toBe("none");
  // The image's folder has a volume that is in use.
  expect((await project.run("drift", "--stack", stack)).output).not.toMatch(
    /volume rm .*-db-1-data/,
  );
  declare({ volumes, detachedVolumes: { data: "/data" } });
  await site.start();
  expect(await rows()).toBe("data");
});

test("another state deletes the data only with --state", async () => {
  await stop();
  const other = new Project();
  other.configure(stack, { hostAgent: false, joiners: 0 });
  const deleteData = ["--volumes", "--yes", "--stack", stack];
  const refusal = await other.refuse("stop", ...deleteData);
  expect(refusal).toMatch(
    /The engine has the stack e2e-data-guard of .+, created .*with its state in/,
  );
  await other.succeed("start", "--stack", stack);
  expect(await other.succeed("stop", ...deleteData)).toContain("Not removed, since they belong to");
  expect(await docker(["volume", "ls", "--quiet"])).toContain(`serf-${stack}-db-1-db`);
  await other.succeed(
    "stop",
    ...deleteData,
    ...refusal.match(/--state=?\s[\w-]+/g)!.flatMap((option) => option.split(" ")),
  );
  expect(await remainsOf(stack)).toEqual([]);
  await other.remove();
});
