import { describe, expect, test } from "vitest";
import { servedDuring } from "../../support/load.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// Traffic switches only to instances that are healthy at that moment. The tests run in order.

const stack = "e2e-candidates";
const port = 18_174;
const url = `http://127.0.0.1:${port}/`;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const stillServing = "is still serving";

/** Does something after three seconds of serving, in the shell of PID 1. */
const serveAndThen = (script: string) => serve(8000).replace(idle, `sleep 3; ${script}; ${idle}`);

function app(VERSION: string, script = serve(8000), more: object = {}) {
  return scriptedGroup(script, { port: 8000, check: "/", environment: { VERSION }, ...more });
}

const declare = (groups: object) => site.declare(groups, { balancer: { port } });

describe("a database without a health check that takes a while to initialize", () => {
  /** Like PostgreSQL's image, it takes any content of its folder for a complete database. */
  const script = `trap 'exit 0' TERM
if [ ! -e /data/begun ]; then touch /data/begun; sleep 20 & wait $!; touch /data/complete; fi
[ -e /data/complete ] || { echo "the database does not exist"; exit 1; }; ${serve(8000)}`;
  const db = scriptedGroup(script, { volumes: { data: "/data" } });
  const client = (host: string, more: object) =>
    app("1", `timeout 2 wget -qO- http://${host}:8000 || exit 1; ${serve(8000)}`, more);

  test("survives the failure of another app, and `status` says what is missing", async () => {
    site.writeImage("checked", 'HEALTHCHECK CMD ["wget", "-qO-", "http://127.0.0.1:8000"]');
    declare({
      first: db,
      web: app("1", "exec sh"),
      worker: scriptedGroup(idle, { build: "./checked" }),
    });
    const output = await site.refuse();
    expect(output).toContain("first stays at its new version");
    expect(output).toMatch(/web-1 exited with code 0\. .*no terminal/);
    expect(output).toMatch(/worker-1 fails the HEALTHCHECK .*`checkCommand: none`/);
    const status = await project.exit(1, "status", "--stack", stack);
    expect(status).toMatch(
      /balancer-1 serves nothing until a release[^]*web has not been released/,
    );
    expect(status).not.toMatch(/HAProxy does not answer|brings it back/);
    await expect.poll(() => site.get("first:8000"), { timeout: 30_000 }).toBe("");
  });

  test("is awaited by a client that exits meanwhile", async () => {
    declare({
      second: db,
      web: client("second", { after: ["second"], startTimeout: 40 }),
      first: db,
    });
    expect(await site.start()).toMatch(/web-1 has exited, .*restarted for up to 40 s/);
    expect(await (await fetch(url)).text()).toBe("1\n");
  });
});

describe("a version that passes its health check and fails later", () => {
  const other = (version: string, script?: string) =>
    app(version, script, { path: "/other", stripPath: true, startTimeout: 30 });
  const answers = () =>
    Promise.all([url, `${url}other/`].map(async (url) => (await (await fetch(url)).text()).trim()));

  test.each([
    ["exits", "exit 3", /web-1 exited with code 3/],
    ["answers with an error", "rm /www/index.html", /web-1 answers with 404/],
  ])("gets no requests if it %s while another app starts", async (_, script, reason) => {
    declare({ web: app("1"), other: other("1") });
    if ((await site.running("other")).length === 0) await site.start();
    declare({ web: app("2", serveAndThen(script)), other: other("2", `sleep 8; ${serve(8000)}`) });
    const { failures, times, done } = await servedDuring(url, 10, () => site.refuse(), 200);
    expect(done).toMatch(reason);
    expect(done).toContain(stillServing);
    expect([failures, [...times.keys()]]).toEqual([{}, ["1"]]);
  });

  test("is replaced by the previous version if it exits just after the switch", async () => {
    const before = await site.running("web");
    declare({ web: app("3", serveAndThen("sleep 1; exit 3")), other: other("3") });
    const { failures, times, done } = await servedDuring(
      `${url}other/`,
      10,
      () => site.refuse(),
      100,
    );
    expect(done).toMatch(/web-1 was healthy at first, but exited/);
    expect(done).toContain(stillServing);
    expect([failures, [...times.keys()]]).toEqual([{}, ["1", "3"]]);
    expect([await answers(), await site.running("web")]).toEqual([["1", "1"], before]);
  });

  test("is refused if it is not healthy for all of its minUptime", async () => {
    declare({
      web: app("4", serveAndThen("rm /www/index.html"), { minUptime: 5 }),
      other: other("1"),
    });
    expect(await site.refuse()).toMatch(/web-1 was healthy at first, but answers with 404/);
    expect(await answers()).toEqual(["1", "1"]);
  });

  test("is released if it has only lost its database, which was being replaced", async () => {
    const db = (version: string) =>
      app(version, `sleep 2; ${serve(8000)}`, { internal: true, volumes: { data: "/data" } });
    declare({ web: app("1"), db: db("1") });
    await site.start();
    const client = serve(8000).replace(
      idle,
      "while timeout 1 wget -qO /dev/null http://db:8000; do sleep 0.3; done; exit 1",
    );
    declare({ web: app("5", client), db: db("2") });
    await site.start();
    expect([await site.get("web:8000"), await site.get("db:8000")]).toEqual(["5", "2"]);
  });
});

test("a preview refuses secretEnvironment for an image without a shell", async () => {
  site.writeImage("bare", "FROM scratch", "COPY --from=0 /bin/busybox /busybox");
  const bare = {
    build: "./bare",
    command: ["/busybox", "sleep", "1000"],
    minUptime: 0,
    stopTimeout: 0,
  };
  site.declare({ bare: scriptedGroup("", bare) });
  await site.start();
  const before = await containersWith(stack, {}, "--all");
  site.declare({ bare: scriptedGroup("", { ...bare, secretEnvironment: { KEY: "key" } }) });
  const set = ["config", "set", "--stack", stack, "--secret", "--path", "secrets.key", "text"];
  await project.succeed("pulumi", ...set);
  expect(await project.refuse("preview", "--stack", stack)).toContain(
    "groups.bare.app.secretEnvironment needs /bin/sh",
  );
  expect(await containersWith(stack, {}, "--all")).toEqual(before);
});
