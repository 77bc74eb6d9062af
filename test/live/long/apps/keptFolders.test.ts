import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";
import { run } from "../../../../lib/system/run.ts";

// Data survives changes that concern it only indirectly. The tests run in order.

const stack = "e2e-kept-folders";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const inStack = ["--stack", stack];

/** Notes it if another instance has its lock file, as PostgreSQL's does only within one container. */
const locking = `[ ! -e /db/lock ] || echo twice > /db/clash; touch /db/lock
trap 'rm /db/lock; exit 0' TERM; while :; do sleep 1 & wait $!; done`;
const single = (VERSION: string) =>
  scriptedGroup(locking, {
    build: "./database",
    minUptime: 0,
    sharedVolumes: { db: "/db" },
    environment: { VERSION },
  });
const kv = (app: object, count: number) => scriptedGroup(idle, { minUptime: 0, ...app }, count);
const first = { volumes: { data: "/data" } };

beforeAll(async () => {
  site.writeImage("database", "VOLUME /db");
  site.declare({ single: single("1"), kv: kv(first, 2) });
  await site.start();
  for (const instance of await site.running("kv"))
    await docker(["exec", instance, "sh", "-c", "echo saved > /data/rows"]);
  await project.succeed("backup", "kv", "kv.tar.gz", ...inStack);
}, 900_000);

test("a single instance that shares its image's VOLUME stops before the next one starts", async () => {
  site.declare({ single: single("2"), kv: kv(first, 1) });
  expect(await project.succeed("preview", "--summary", ...inStack)).toContain(
    "The app of single: 1 instance stops before a new one starts",
  );
  await site.start();
  expect(await site.exec("single", "ls /db")).toBe("lock");
});

test("an instance does not return without its pruned volume, which a restore brings back", async () => {
  await docker(["volume", "rm", `serf-${stack}-kv-2-data`]);
  await site.start();
  await project.succeed("status", ...inStack);
  site.declare({ single: single("2"), kv: kv(first, 2) });
  expect(await site.refuse()).toContain(`the volume serf-${stack}-kv-2-data has been deleted`);
  const output = await project.succeed("restore", "kv", "kv.tar.gz", ...inStack);
  expect(output).toContain(`Restored serf-${stack}-kv-2-data.`);
  await site.start();
  for (const instance of await site.running("kv"))
    expect(await docker(["exec", instance, "cat", "/data/rows"])).toBe("saved\n");
});

test("a backup from before a rename fills the volume that is at its folder now", async () => {
  const renamed = { volumes: { store: "/data" }, detachedVolumes: { data: "/data" } };
  site.declare({ single: single("2"), kv: kv(renamed, 2) });
  await site.start();
  await project.succeed("restore", "kv", "kv.tar.gz", "--in-place", "--yes", ...inStack);
  expect(await site.exec("kv", "cat /data/rows")).toBe("saved");
  await project.expectNoChange(stack);
});

test("a database that exits while it initializes fails the up, and the advice starts it afresh", async () => {
  // As the official images do: data in the folder means that there is nothing to initialize.
  const entrypoint = `if [ ! -e /db/version ]; then touch /db/version; sh -c "$INIT" || exit 1; touch /db/complete; fi
seq 30; ${idle}`;
  const declare = (INIT: string, entries: object = {}) => {
    const workload = {
      build: "./database",
      command: ["sh", "-c", entrypoint],
      environment: { INIT },
    };
    site.declare({
      db: {
        count: 1,
        workload: {
          ...workload,
          minUptime: 0,
          detachedVolumes: { "single/db": "/db", ...entries },
        },
      },
    });
  };
  const failure = "db-1 has exited during its first start on empty volumes";
  const follow = (output: string, command: string) =>
    run("sh", ["-c", new RegExp(`\`(${command} [^\`]+)\``).exec(output)![1]!], { timeout: 60_000 });
  declare("creat table");
  const output = await site.refuse();
  expect(output).toMatch(new RegExp(`${failure}[^]*creat: not found`));
  expect(await project.exit(1, "status", ...inStack)).toContain(failure);
  declare("true");
  expect(await site.refuse()).toContain(failure);

  await follow(output, "docker restart");
  await project.succeed("preview", ...inStack);

  await follow(output, "docker rm");
  expect(output).toContain("`detachedVolumes: { db@deleted: /db }`");
  declare("true", { "db@deleted": "/db" });
  await site.start();
  expect(await docker(["exec", `serf-${stack}-db-1`, "ls", "/db"])).toBe("complete\nversion\n");
});

test("an up that succeeds reports an app, and a workload with joinFirst, that have exited first", async () => {
  const once = `[ -e /tmp/once ] || { touch /tmp/once; echo out of luck; exit 1; }; ${idle}`;
  const volumes = { state: "/state" };
  const workload = {
    build: "./plain",
    command: ["sh", "-c", once],
    joinFirst: true,
    volumes,
    minUptime: 0,
  };
  site.declare({
    peer: { count: 1, workload },
    late: scriptedGroup(once, { minUptime: 2, startTimeout: 30 }),
    other: scriptedGroup(idle, { minUptime: 0 }),
  });
  const output = await site.start();
  expect(output).toMatch(
    /have exited before that\.\s+\S+-peer-1: its container exited once[^]*out of luck/,
  );
  expect(output).toMatch(/late-1 is healthy now, but its first start has failed[^]*out of luck/);
});
