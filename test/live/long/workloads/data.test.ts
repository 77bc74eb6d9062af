import { readdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersWith, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { ScriptedStack } from "../apps/scripted.ts";

// A member's volumes outlive everything but their removal, and have one writer at a time. The tests run in order.
// test/unit/index.data.test.ts has all the refusals that precede any resource.

const stack = "e2e-workload-data";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const { pulumi } = site;
const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);
const named = (name: string) => `serf-${stack}-${name}`;

/** Each run keeps appending its own line, until a moment after its stop signal. */
const writer = `run="$KIND $(cat /proc/sys/kernel/random/uuid)"; trap 'left=5' TERM
until [ "$left" = 0 ]; do echo "$run" >> /data/runs || exit; sleep 0.2; [ -z "$left" ] || left=$((left - 1)); done`;

/** The image declares /data. */
const volumes = { logs: "/logs" };

function group(kind: "app" | "workload", count: number, settings: object = {}) {
  const program = { build: "./keeping", command: ["sh", "-c", writer], user: "1000", minUptime: 1 };
  return { count, [kind]: { ...program, environment: { KIND: kind }, volumes, ...settings } };
}

/** The kinds of the runs that have written to a member's volume, in order. Two writers at once would alternate. */
async function writersOf(member: string): Promise<string[]> {
  const mount = `--volume=${named(`${member}-data`)}:/data:ro`;
  const runs = await docker(
    ["run", "--rm", mount, await busyboxImage(), "uniq", "/data/runs"],
    60_000,
  );
  return runs.match(/^\w+/gm) ?? [];
}

beforeAll(async () => {
  site.writeImage("keeping", "RUN mkdir /data /logs && chown 1000 /data /logs", "VOLUME /data");
  site.declare({
    db: group("app", 3),
    cache: group("workload", 1),
    forgetful: group("workload", 1, { volumes: {}, detachedVolumes: { data: "/data" } }),
  });
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
}, 900_000);

test("a folder that need not last has no volume", async () => {
  expect((await remainsOf(stack)).join()).not.toMatch(/volume \S+-forgetful-1-data/);
});

test("an app and a workload take over each other's volumes", async () => {
  site.declare({ db: group("workload", 3), cache: group("app", 1) });
  const output = await pulumi.succeed("up", ...atOnce);
  expect(output).not.toMatch(/Volume \S+-logs (creat|delet)/);
  for (const member of ["db-1", "db-2", "db-3"])
    expect(await writersOf(member)).toEqual(["app", "workload"]);
  expect(await writersOf("cache-1")).toEqual(["workload", "app"]);
  expect(await containersWith(stack, { role: "app", group: "db" })).toEqual([]);
  await project.expectNoChange(stack);
  const { volumes } = await project.json<Status>("status", "--stack", stack);
  expect(volumes).toHaveLength(8);
  expect(volumes).toContainEqual({ group: "db", name: named("db-3-data"), path: "/data" });
});

test("members that the others saw fail during a backup are alive when it ends", async () => {
  const seen = async (status: "alive" | "failed") =>
    withStatus(await membersIn(named("seed")), status).filter((name) => name.includes("-db-"));
  // So that the copy lasts long enough to be held up.
  await docker(["exec", named("db-1"), "sh", "-c", "head -c 20000000 /dev/urandom > /logs/large"]);
  const { ended } = project.start("backup", "db", "db.tar.gz", "--stack", stack);
  const copier = () => Number(/\.(\d+)\.partial/.exec(readdirSync(project.dir).join())?.[1] ?? 0);
  await expect.poll(copier, { timeout: 300_000, interval: 20 }).toBeGreaterThan(0);
  const pid = copier();
  process.kill(pid, "SIGSTOP");
  try {
    await expect.poll(() => seen("failed"), { timeout: 120_000 }).toHaveLength(3);
    // After half a minute the others stop gossiping to a failed member.
    await new Promise((resolve) => setTimeout(resolve, 35_000));
  } finally {
    process.kill(pid, "SIGCONT");
  }
  expect(await ended).toMatchObject({ code: 0 });
  expect(await seen("alive")).toHaveLength(3);
});

test("the data outlives a replacement and a scale-down", async () => {
  // The settings come to name the volume of the image.
  const changed = { environment: { KIND: "changed" }, volumes: { ...volumes, data: "/data" } };
  site.declare({ db: group("workload", 2, changed), cache: group("workload", 1) });
  await pulumi.succeed("up", ...atOnce);
  site.declare({ db: group("workload", 3, changed), cache: group("workload", 1) });
  await pulumi.succeed("up", ...atOnce);
  for (const member of ["db-1", "db-3"])
    expect(await writersOf(member)).toEqual(["app", "workload", "changed"]);
  // The host name is what a program should store of its peers.
  await docker(["exec", named("db-1"), "nslookup", "-type=a", "db-3."]);
});

test("a stop keeps the data, and a new stack starts with what was kept or restored", async () => {
  expect(await run("stop")).toMatch(/keeps data in .*-db-3-data/);
  await pulumi.select();
  site.declare({ db: group("workload", 3), cache: group("workload", 1) });
  const ofDb = (await remainsOf(stack)).filter((remain) => remain.includes("-db-"));
  await docker(["volume", "rm", ...ofDb.map((remain) => remain.replace("volume ", ""))]);
  await run("restore", "db", "db.tar.gz");
  await pulumi.succeed("up", ...atOnce);
  for (const member of ["db-1", "db-2", "db-3"])
    expect(await writersOf(member)).toEqual(["app", "workload", "workload"]);
  expect(await writersOf("cache-1")).toEqual(["workload", "app", "workload", "workload"]);
  await project.expectNoChange(stack);
});

test("`stop --volumes` removes the data", async () => {
  await run("stop", "--volumes");
  expect(await remainsOf(stack)).toEqual([]);
});
