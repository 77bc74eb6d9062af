import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { idle, serve } from "../../long/apps/scripted.ts";
import { servedDuring } from "../../support/load.ts";
import { containersWith } from "../../support/inspect.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { group, ReleaseBed } from "./bed.ts";

// Traffic switches only to instances that are healthy at that moment. The tests run in order.

const stack = "e2e-release-candidates";
const bed = new ReleaseBed(stack, "172.31.180", 19_400);
const { balancer } = bed;
const folder = temporaryFolder();
const stillServing = "is still serving";

/** Does something after three seconds of serving, in the shell of PID 1. */
const serveAndThen = (script: string) => serve(8000).replace(idle, `sleep 3; ${script}; ${idle}`);

function app(VERSION: string, script = serve(8000), more: object = {}) {
  return group(script, { port: 8000, check: "/", environment: { VERSION }, ...more });
}

const release: typeof bed.release = (groups) => bed.release(groups, { balancer });
const refuse: typeof bed.refuse = (groups) => bed.refuse(groups, { balancer });

describe("a database without a health check that takes a while to initialize", () => {
  /** Like PostgreSQL's image, it takes any content of its folder for a complete database. */
  const script = `trap 'exit 0' TERM
if [ ! -e /data/begun ]; then touch /data/begun; sleep 20 & wait $!; touch /data/complete; fi
[ -e /data/complete ] || { echo "the database does not exist"; exit 1; }; ${serve(8000)}`;
  const db = group(script, { volumes: { data: "/data" } });

  test("survives the failure of other apps", async () => {
    const check = 'HEALTHCHECK CMD ["wget", "-qO-", "http://127.0.0.1:8000"]';
    const dockerfile = ["ARG RUNTIME_IMAGE=busybox:1.37", "FROM ${RUNTIME_IMAGE}", check];
    writeFileSync(join(folder, "Dockerfile"), dockerfile.join("\n"));
    const worker = group(idle, { build: folder });
    const output = await refuse({ first: db, web: app("1", "exec sh"), worker });
    expect(output).toContain("first stays at its new version");
    expect(output).toMatch(/web-1 exited with code 0\. .*no terminal/);
    expect(output).toMatch(/worker-1 fails the HEALTHCHECK .*`checkCommand: none`/);
    await expect.poll(() => bed.get("first:8000"), { timeout: 30_000 }).toBe("");
  });

  test("is awaited by a client that exits meanwhile", async () => {
    const client = `timeout 2 wget -qO- http://second:8000 || exit 1; ${serve(8000)}`;
    const web = app("1", client, { after: ["second"], startTimeout: 40 });
    expect(await release({ second: db, web, first: db })).toMatch(
      /web-1 has exited, .*restarted for up to 40 s/,
    );
    expect(await bed.page()).toBe("1");
  });
});

describe("a version that passes its health check and fails later", () => {
  const other = (version: string, script?: string) =>
    app(version, script, { path: "/other", stripPath: true, startTimeout: 30 });
  const answers = () => Promise.all([bed.page(), bed.page("other/")]);

  test.each([
    ["exits", "exit 3", /web-1 exited with code 3/],
    ["answers with an error", "rm /www/index.html", /web-1 answers with 404/],
  ])("gets no requests if it %s while another app starts", async (_, script, reason) => {
    if ((await bed.running("other")).length === 0) {
      await release({ web: app("1"), other: other("1") });
    }
    const groups = {
      web: app("2", serveAndThen(script)),
      other: other("2", `sleep 8; ${serve(8000)}`),
    };
    const { failures, times, done } = await servedDuring(bed.url, 10, () => refuse(groups), 200);
    expect(done).toMatch(reason);
    expect(done).toContain(stillServing);
    expect([failures, [...times.keys()]]).toEqual([{}, ["1"]]);
  });

  test("is replaced by the previous version if it exits just after the switch", async () => {
    const before = await bed.running("web");
    // Only a request through the balancer has this path, so the exit does not depend on how long the switch takes.
    const fatal = "until [ -e /asked ]; do sleep 0.1; done; sleep 1; exit 3";
    const script = `mkdir -p /www/cgi-bin; printf '#!/bin/sh\\ntouch /asked; echo' > /www/cgi-bin/ask
chmod +x /www/cgi-bin/ask; ${serve(8000).replace(idle, fatal)}`;
    const asking = setInterval(() => void bed.page("cgi-bin/ask").catch(() => undefined), 100);
    const { failures, times, done } = await servedDuring(
      `${bed.url}other/`,
      10,
      () => refuse({ web: app("3", script), other: other("3") }),
      100,
    ).finally(() => clearInterval(asking));
    expect(done).toMatch(/web-1 was healthy at first, but exited/);
    expect(done).toContain(stillServing);
    expect([failures, [...times.keys()]]).toEqual([{}, ["1", "3"]]);
    expect([await answers(), await bed.running("web")]).toEqual([["1", "1"], before]);
  });

  test("is refused if it is not healthy for all of its minUptime", async () => {
    const web = app("4", serveAndThen("rm /www/index.html"), { minUptime: 5 });
    expect(await refuse({ web, other: other("1") })).toMatch(
      /web-1 was healthy at first, but answers with 404/,
    );
    expect(await answers()).toEqual(["1", "1"]);
  });

  test("is released if it has only lost its database, which was being replaced", async () => {
    const db = (version: string) =>
      app(version, `sleep 2; ${serve(8000)}`, {
        internal: true,
        volumes: { data: "/data" },
        startTimeout: 20,
      });
    await release({ web: app("1"), db: db("1") });
    const client = serve(8000).replace(
      idle,
      "while timeout 1 wget -qO /dev/null http://db:8000; do sleep 0.3; done; exit 1",
    );
    await release({ web: app("5", client), db: db("2") });
    expect([await bed.get("web:8000"), await bed.get("db:8000")]).toEqual(["5", "2"]);
  });
});

describe("a worker", () => {
  test("that exits late is refused", async () => {
    expect(await bed.refuse({ worker: group("sleep 4; exit 3") })).toContain(
      "the instance worker-1 exited with code 3",
    );
  });

  test("with stopFirst never runs twice when its group is renamed", async () => {
    const worker = group(idle, { stopFirst: true, minUptime: 2 });
    await bed.release({ beat: worker });
    const renaming = { isOver: false };
    const released = bed.release({ pulse: worker }).finally(() => (renaming.isOver = true));
    while (!renaming.isOver) {
      expect((await containersWith(stack, { role: "app" })).length).toBeLessThan(2);
    }
    await released;
    expect(await bed.running("pulse")).toHaveLength(1);
  });
});

test("an open port does not make up for a checkCommand that fails", async () => {
  const store = group(serve(8000), {
    port: 8000,
    internal: true,
    checkCommand: "cat /ready",
    startTimeout: 5,
  });
  expect(await refuse({ web: app("1"), store })).toMatch(
    /store-1 fails its checkCommand \(.*\/ready/,
  );
});
