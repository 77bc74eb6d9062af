import { describe, expect, test } from "vitest";
import { pause } from "../../../../lib/host/run.ts";
import { docker } from "../../../support/docker.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// An `up` reports its outcome accurately. The tests run in order.

const stack = "e2e-outcome";
const port = 18_172;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const stillServing = "is still serving";
const balancer = { balancer: { port } };

const web = (VERSION: string, app: object = {}) =>
  scriptedGroup(VERSION === "bad" ? idle : serve(8000), {
    port: 8000,
    check: "/",
    environment: { VERSION },
    ...app,
  });

describe.each([
  ["volumes", "cache"],
  ["sharedVolumes", "common"],
])("files in a folder of %s", (setting, name) => {
  const script = `VERSION=$(cat /data/conf.d/*); [ "$VERSION" = "\${VERSION#*typo}" ] || exit 1; ${serve(8000)}`;
  function declare(files: Readonly<Record<string, string>>): void {
    for (const [file, text] of Object.entries(files)) project.write(file, text);
    const paths = Object.keys(files).map((file) => [`/data/conf.d/${file}`, `./${file}`] as const);
    const app = { port: 8000, [setting]: { data: `/data/` }, files: Object.fromEntries(paths) };
    site.declare({ [name]: scriptedGroup(script, app, 2) });
  }

  test("change with the version, and a rollback restores them", async () => {
    site.declare({});
    await site.start();
    declare({ main: "one" });
    await site.start();
    for (const files of [{ main: "typo" }, { main: "two", extra: "typo" }]) {
      declare(files);
      expect(await site.refuse()).toContain(stillServing);
      await docker(["restart", ...(await site.running(name))], 60_000);
      await expect.poll(() => site.get(`${name}:8000`), { timeout: 15_000 }).toBe("one");
      expect(await site.exec(name, "ls /data/conf.d")).toBe("main");
    }
    declare({ main: "three" });
    await site.start();
    expect(await site.get(`${name}:8000`)).toBe("three");
    await project.expectNoChange(stack);
  });
});

describe("a database that upgrades its data", () => {
  /** No version starts on the data of a later one. */
  const script = `[ "$(cat /db/format || echo 0)" -le "$VERSION" ] || { echo "the data is newer"; exit 1; }
echo "$VERSION" > /db/format; [ "$VERSION" != 3 ] || exit 2; ${serve(8000)}`;
  const db = (VERSION: number) =>
    scriptedGroup(script, {
      port: 8000,
      internal: true,
      volumes: { data: "/db" },
      environment: { VERSION },
    });

  test("keeps its new version when another app fails, as the preview says", async () => {
    site.declare({ db: db(1), web: web("1") }, balancer);
    await site.start();
    site.declare({ db: db(2), web: web("bad", { after: ["db"] }) }, balancer);
    await site.pulumi.select();
    const review = await project.succeed("preview", "--summary", "--stack", stack);
    for (const preview of [review, await site.pulumi.succeed("preview")]) {
      expect(preview).toMatch(/db has volumes: .*before the release is complete, and stays/);
    }
    const output = await site.refuse();
    expect(output).toMatch(
      /web-1 does not answer[^]*db stays at its new version[^]*of the other apps is still/,
    );
    expect([await site.get("db:8000"), await site.get("web:8000")]).toEqual(["2", "1"]);
    const kept = await site.running("db");
    site.declare({ db: db(2), web: web("2") }, balancer);
    await site.start();
    expect(await containersWith(stack, { role: "app", group: "db" }, "--all")).toEqual(kept);
  });

  test("is reported as down if its previous version cannot start again", async () => {
    site.declare({ db: db(3), web: web("2") }, balancer);
    const output = await site.refuse();
    expect(output).toMatch(
      /rolled back, but these are down:\s+groups\.db\.app: [^]*the data is newer/,
    );
    expect(output).not.toContain(stillServing);
    site.declare({ db: db(4), web: web("2") }, balancer);
    await site.start();
  });
});

describe("an `up` without changes fails", () => {
  test("while an app fails its health check", async () => {
    await site.exec("web", "mv /www/index.html /kept");
    expect(await site.pulumi.fail("up", ...atOnce)).toMatch(
      /these are down:\s+groups\.web\.app: .* 404/,
    );
    await site.exec("web", "mv /kept /www/index.html");
  });

  test("while HAProxy hangs, which `drift` finds as well", async () => {
    const signal = (name: string) =>
      docker(["exec", `serf-${stack}-balancer-1`, "sh", "-c", `kill -${name} $(pidof haproxy)`]);
    await signal("STOP");
    const [up, drift] = [
      await site.refuse(),
      await project.run("drift", "--json", "--stack", stack),
    ];
    await signal("CONT");
    expect(up).toContain(`serf-${stack}-balancer-1: HAProxy does not answer`);
    expect(drift).toMatchObject({
      code: 1,
      output: expect.stringContaining("HAProxy in") as string,
    });
    await site.start();
  });
});

test("a worker that exits late is refused, and a crash loop is never healthy", async () => {
  site.declare({ worker: scriptedGroup("sleep 4; exit 3") });
  expect(await site.refuse()).toContain("the instance worker-1 exited with code 3");
  site.declare({
    worker: scriptedGroup(`[ ! -e /crash ] || { sleep 4; exit 3; }; ${idle}`, { minUptime: 1 }),
  });
  await site.start();
  const [worker] = await site.running("worker");
  // Detached, because the shell is killed with its container and may not get to exit.
  await docker(["exec", "--detach", worker!, "sh", "-c", "touch /crash; kill 1"]);
  await expect.poll(() => fieldOf(worker!, "RestartCount"), { timeout: 15_000 }).not.toBe("0");
  for (let round = 0; round < 6; round++) {
    expect(await project.exit(1, "status", "--stack", stack)).toMatch(
      /RESTARTS\n\S+-worker-1 +[1-9]/,
    );
    await pause(1000);
  }
});

describe("`npm run rollback`", () => {
  function declare(version: string, GREETING = "hello"): void {
    site.writeImage("versioned", `ENV VERSION=${version}`);
    const app = { build: "./versioned", port: 8000, stopTimeout: 8, environment: { GREETING } };
    site.declare({ api: scriptedGroup(serve(8000), app) });
  }
  const rollback = (...options: string[]) => project.run("rollback", "--stack", stack, ...options);

  test("rolls back one version after a Ctrl-C while the old instances drain", async () => {
    for (const version of ["1", "2"]) {
      declare(version);
      await site.start();
    }
    declare("3");
    const hold = "(sleep 50 | nc api 8000) > /dev/null 2>&1 &";
    await docker(["exec", `serf-${stack}-seed`, "sh", "-c", hold]);
    const { child, ended } = site.pulumi.start("up", ...atOnce);
    await expect.poll(() => site.get("api:8000"), { timeout: 50_000 }).toBe("3");
    await pause(2000);
    child.kill("SIGINT");
    expect((await ended).code).not.toBe(0);
    expect(await rollback()).toMatchObject({ code: 0 });
    expect(await site.get("api:8000")).toBe("2");
  });

  test("refuses after a release that has changed only settings", async () => {
    declare("2", "wrong");
    await site.start();
    const { code, output } = await rollback();
    expect([code, await site.get("api:8000")]).toEqual([1, "2"]);
    expect(output).toContain("The settings of api have changed");
    expect(await rollback("--older")).toMatchObject({ code: 0 });
    expect(await site.get("api:8000")).toBe("3");
  });

  test("says when the previous image has been pruned", async () => {
    // By ID, since a kept image has a second tag.
    const images = await docker(["image", "ls", "--quiet", `serf-${stack}:api-*`]);
    // Docker refuses to remove the one that is in use.
    await docker(["image", "rm", "--force", ...images.trim().split("\n")]).catch(() => undefined);
    expect((await rollback()).output).toMatch(/The previous image of api, \S+, has been removed/);
  });
});

test("a renamed group with stopFirst never runs twice", async () => {
  const worker = scriptedGroup(idle, { stopFirst: true, minUptime: 2 });
  site.declare({ beat: worker });
  await site.start();
  site.declare({ pulse: worker });
  const up = { isOver: false };
  const started = site.start().finally(() => (up.isOver = true));
  while (!up.isOver) expect((await containersWith(stack, { role: "app" })).length).toBeLessThan(2);
  await started;
  expect(await site.running("pulse")).toHaveLength(1);
});
