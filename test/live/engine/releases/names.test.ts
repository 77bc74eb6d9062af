import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { idle, proxyTo, serve, serveAt } from "../../long/apps/scripted.ts";
import { addressesOf } from "../../support/inspect.ts";
import { servedDuring } from "../../support/load.ts";
import { group, ReleaseBed } from "./bed.ts";

// What a group's name leads to, during releases and failures. The tests run in order.

const stack = "e2e-release-names";
const bed = new ReleaseBed(stack, "172.31.185", 19_410);

describe("for a client that has resolved it once", () => {
  const settings = { balancer: bed.balancer };

  function groups(VERSION: string, script = serve(8000, 9000), app: object = {}, count = 2) {
    const api = { port: 8000, check: "/", internal: true, environment: { VERSION }, ...app };
    return {
      api: group(script, api, count),
      front: group(proxyTo("api"), { port: 8000, check: "/", after: ["api"], startTimeout: 20 }),
    };
  }

  /** The distinct responses to many requests. */
  async function answers(place: string): Promise<string[]> {
    const script = `for i in $(seq 30); do timeout 3 wget -qO- http://${place} || echo down; done`;
    return [...new Set((await bed.exec("front", script)).split("\n"))].sort();
  }

  async function withoutFailedRequests<T>(work: () => Promise<T>): Promise<T> {
    const { failures, done } = await servedDuring(bed.url, 51, work, 100);
    expect(failures).toEqual({});
    return done;
  }

  beforeAll(async () => {
    await bed.release(groups("1"), settings);
  });

  test("the name reaches every port of the app, and the instances have a separate name", async () => {
    expect([await bed.page(), await bed.get("api:9000")]).toEqual(["1", "1"]);
    expect(await bed.get("api:9001")).toBe("down");
    const resolved = await bed.exec("front", "nslookup -type=a instances.api.");
    for (const instance of await bed.running("api")) {
      expect(resolved).toContain((await addressesOf(instance))[0]);
    }
  });

  test("releases drop no request", async () => {
    const front = await bed.running("front");
    for (const version of ["2", "3"]) {
      const slow = groups(version, `sleep 2; ${serve(8000, 9000)}`, { startTimeout: 20 });
      await withoutFailedRequests(() => bed.release(slow, settings));
      expect(await bed.page()).toBe(version);
    }
    expect(await bed.running("front")).toEqual(front);
  });

  test("a version that is not ready gets no connections on any port", async () => {
    const release = { isOver: false };
    const refusal = withoutFailedRequests(() =>
      bed.refuse(groups("bad", serve(9000)), settings),
    ).finally(() => (release.isOver = true));
    while (!release.isOver) expect(await answers("api:9000")).toEqual(["3"]);
    expect(await refusal).toContain("The previous version is still serving.");
  });

  test("all instances get connections, and an unhealthy one gets none until it recovers", async () => {
    const script = `VERSION=$(hostname); ${serve(8000, 9000)}`;
    await bed.release(groups("4", script, { stopTimeout: 10 }), settings);
    expect(await answers("api:8000")).toEqual(["api-1", "api-2"]);
    const ill = await bed.exec("api", "mv /www/index.html /kept; hostname");
    const others = ["api-1", "api-2"].filter((name) => name !== ill);
    await expect.poll(() => answers("api:8000"), { timeout: 15_000 }).toEqual(others);
    await bed.exec("api", "mv /kept /www/index.html");
    await expect.poll(() => answers("api:8000"), { timeout: 15_000 }).toHaveLength(2);
  });

  test("the address survives a restart of the instances and of the proxy", async () => {
    await docker(["restart", ...(await bed.running("api")), `serf-${stack}-api-proxy`], 60_000);
    await expect.poll(() => answers("api:8000"), { timeout: 30_000 }).toEqual(["api-1", "api-2"]);
    await expect.poll(() => bed.page(), { timeout: 30_000 }).toMatch(/^api-\d$/);
  });

  test("a connection that outlasts stopTimeout is reported", async () => {
    await bed.exec("front", "(sleep 50 | nc api 8000) > /dev/null 2>&1 &");
    const notes = await bed.release(groups("5", serve(8000), {}, 1), settings);
    expect(notes).toContain("its outgoing container is finishing its open connections; waiting.");
    expect(notes).toMatch(/stopTimeout: after 10 s .* with 1 open connection/);
  });
});

describe("inside its own instances", () => {
  function groups(script = serveAt("shop")) {
    const checkedAt = (name: string) => ({
      checkCommand: `wget -qO- http://${name}:8000/`,
      environment: { VERSION: "1" },
      minUptime: 0,
    });
    const db = { ...checkedAt("db"), port: 8000, internal: true, volumes: { data: "/data" } };
    return {
      db: group(serveAt("db"), db),
      shop: group(script, { ...checkedAt("my_shop"), aliases: ["my_shop"] }),
    };
  }

  test("an app can listen at its name, and be checked by it from the first release on", async () => {
    await bed.release(groups());
    expect([await bed.get("db:8000"), await bed.get("my_shop:8000")]).toEqual(["1", "1"]);
    expect(await bed.exec("shop", "wget -qO- http://db:8000/")).toBe("1");
    await docker(["restart", ...(await bed.running("db"))], 30_000);
    await expect.poll(() => bed.get("db:8000"), { timeout: 15_000 }).toBe("1");
  });

  test("the previous version does not answer the check of a broken one", async () => {
    expect(await bed.refuse(groups(idle))).toContain("groups.shop.app");
    expect(await bed.get("shop:8000")).toBe("1");
  });
});
