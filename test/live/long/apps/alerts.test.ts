import { type ChildProcess, spawn } from "node:child_process";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { Load } from "../../support/load.ts";
import { providePrometheus } from "../../support/prometheus.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// examples/monitoring on a real Prometheus, for a site. The tests run in order.

describeUnless(await providePrometheus(), "a monitored site", () => {
  const stack = "e2e-alerts";
  const [port, stats, metrics, web] = [18_935, 18_936, 18_937, 18_938];
  const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 850_000 });
  const site = new ScriptedStack(project, stack);
  const soon = { timeout: 240_000, interval: 2000 };
  const firing = 'ALERTS{alertstate="firing"}';
  let prometheus: ChildProcess | undefined;
  let loads: Load[] = [];

  /** Answers with the status in a file, at /cgi-bin/page. */
  const shop = `mkdir -p /www/cgi-bin; echo 200 > /status; cat > /www/cgi-bin/page << 'END'
#!/bin/sh
printf 'HTTP/1.1 %s Status\\r\\nconnection: close\\r\\n\\r\\n' $(cat /status)
END
chmod +x /www/cgi-bin/page; httpd -p 8000 -h /www; ${idle}`;

  function deploy(VERSION: string, memory: number): Promise<string> {
    const app = { port: 8000, environment: { VERSION }, startTimeout: 30 };
    const groups = {
      blog: scriptedGroup(serve(8000), { ...app, check: "/", stopFirst: true }),
      shop: scriptedGroup(shop, { ...app, path: "/cgi-bin" }),
    };
    const others = { joiners: 1, maxUnavailable: 1, limits: { memory } };
    site.declare(groups, { ...others, metrics: { port: metrics }, balancer: { port, stats } });
    return site.start();
  }

  async function alerts(query: string): Promise<string[]> {
    const url = `http://127.0.0.1:${web}/api/v1/query?query=${encodeURIComponent(query)}`;
    const { data } = (await (await fetch(url)).json()) as {
      data: { result: { metric: Record<string, string | undefined> }[] };
    };
    return data.result
      .map(({ metric: { alertname, proxy, member } }) =>
        [alertname, proxy ?? member].join(" ").trim(),
      )
      .sort();
  }

  beforeAll(async () => {
    await deploy("1", 128);
    const file = "examples/monitoring/prometheus.yml";
    const example = project.read(file);
    project.write(file, example.replace(":9746", `:${metrics}`).replace(":8404", `:${stats}`));
    const command = /prometheus --config.*/.exec(example)![0].replace(":9091", `:${web}`);
    prometheus = spawn("sh", ["-c", `exec ${command}`], { cwd: project.dir, stdio: "ignore" });
    loads = ["/", "/cgi-bin/page"].map(
      (path) => new Load(`http://127.0.0.1:${port}${path}`, 1, 200),
    );
  }, 900_000);

  afterAll(async () => {
    prometheus?.kill();
    await Promise.all(loads.map((load) => load.end()));
  });

  test("no alert fires during a rolling change and a release", async () => {
    await expect.poll(() => alerts("up == 1"), soon).toHaveLength(2);
    await deploy("2", 96);
    await expect.poll(() => alerts("ALERTS"), soon).toEqual([]);
    expect(await alerts(`count_over_time(${firing}[1h])`)).toEqual([]);
  });

  test("alerts fire for a stopped app, for one that fails requests, and for a member that keeps restarting", async () => {
    await docker(["stop", ...(await site.running("blog"))], 60_000);
    await site.exec("shop", "echo 503 > /status");
    const joiner = `serf-${stack}-joiner-1`;
    for (let restarts = 0; restarts < 7; restarts++) {
      await docker(["restart", joiner], 60_000);
      await pause(15_000);
    }
    await expect
      .poll(() => alerts(firing), soon)
      .toEqual(["SerfAppDown blog", `SerfMemberRestarting ${joiner}`, "SerfSiteFailing shop"]);
  }, 600_000);
});
