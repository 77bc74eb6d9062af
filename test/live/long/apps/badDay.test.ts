import { type ChildProcess, spawn } from "node:child_process";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { getArchive } from "../../../../lib/docker/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { containersWith, fieldOf, remainsOf } from "../../support/inspect.ts";
import { Load } from "../../support/load.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { providePrometheus } from "../../support/prometheus.ts";
import { projectWith } from "../../support/stack.ts";
import { fillForKill, killWhileUnpacking } from "./killedRestore.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// A protected site on the day on which a release damages its database, with examples/monitoring on a real Prometheus.
// The tests run in order.

const stack = "e2e-bad-day";
const ports = { site: 28940, stats: 28941, metrics: 28942, prometheus: 28943 };

/** Serves its rows, and deletes them on request. */
const database = `[ -e /data/rows ] || echo "3 orders" > /data/rows
mkdir -p /www/cgi-bin; ln -sf /data/rows /www/rows
printf '#!/bin/sh\\n: > /data/rows; echo\\n' > /www/cgi-bin/damage; chmod +x /www/cgi-bin/damage
httpd -p 5000 -h /www; ${idle}`;

/** Its health check passes whatever the database has, but its page needs the rows. */
const shop = `[ "$VERSION" = good ] || wget -qO- http://db:5000/cgi-bin/damage
mkdir -p /www/cgi-bin; touch /www/up; cat > /www/cgi-bin/index.cgi << 'END'
#!/bin/sh
rows=$(timeout 3 wget -qO- http://db:5000/rows); [ -n "$rows" ] && status="200 OK" || status="500 Error"
printf 'HTTP/1.1 %s\\r\\nconnection: close\\r\\n\\r\\n%s' "$status" "$VERSION: $rows"
END
chmod +x /www/cgi-bin/index.cgi; httpd -p 8000 -h /www; ${idle}`;

describeUnless(await providePrometheus(), "a bad day", () => {
  const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
  const site = new ScriptedStack(project, stack);
  const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);
  const url = `http://127.0.0.1:${ports.site}`;
  const page = async () => await (await fetch(url)).text();
  const soon = { timeout: 300_000, interval: 2000 };
  let prometheus: ChildProcess | undefined;
  let loads: Readonly<Record<"shop" | "blog", Load>> | undefined;

  async function query(text: string): Promise<string[]> {
    const path = `/api/v1/query?query=${encodeURIComponent(text)}`;
    const { data } = (await (
      await fetch(`http://127.0.0.1:${ports.prometheus}${path}`)
    ).json()) as {
      data: { result: { metric: Record<string, string> }[] };
    };
    return data.result.map(({ metric }) => [metric["alertname"], metric["proxy"]].join(" "));
  }

  function startPrometheus(): void {
    const file = "examples/monitoring/prometheus.yml";
    const example = project.read(file);
    project.write(
      file,
      example.replace(":9746", `:${ports.metrics}`).replace(":8404", `:${ports.stats}`),
    );
    const command = /prometheus (--config.*)/
      .exec(example)![1]!
      .replace("9091", String(ports.prometheus));
    prometheus = spawn("prometheus", command.split(" "), { cwd: project.dir, stdio: "ignore" });
  }

  beforeAll(async () => {
    const patient = { startTimeout: 30 };
    site.writeImage("shop", "ENV VERSION=good");
    site.declare(
      {
        db: scriptedGroup(database, {
          ...patient,
          port: 5000,
          internal: true,
          volumes: { data: "/data" },
        }),
        shop: scriptedGroup(
          shop,
          { ...patient, build: "./shop", port: 8000, check: "/up", after: ["db"] },
          2,
        ),
        blog: scriptedGroup(serve(8000), {
          ...patient,
          port: 8000,
          check: "/",
          path: "/blog",
          stripPath: true,
        }),
      },
      {
        protect: true,
        metrics: { port: ports.metrics },
        balancer: { port: ports.site, stats: ports.stats },
      },
    );
    await site.start();
    await site.pulumi.select();
    startPrometheus();
    await run("backup", "db", "db.tar.gz");
    loads = { shop: new Load(url, 1, 200), blog: new Load(`${url}/blog/`, 3, 50) };
    await vi.waitFor(async () => expect(await query("up == 1")).toHaveLength(2), soon);
  }, 900_000);

  afterAll(async () => {
    prometheus?.kill();
    await Promise.all([loads?.shop.end(), loads?.blog.end()]);
  });

  test("a bad release damages the rows, and an alert fires", async () => {
    expect(await page()).toBe("good: 3 orders");
    site.writeImage("shop", "ENV VERSION=bad");
    await site.start();
    await expect
      .poll(() => query('ALERTS{alertstate="firing"}'), soon)
      .toEqual([expect.stringMatching(/^SerfSiteFailing .*shop/)]);
  }, 600_000);

  test("a rollback brings back the app, but not the rows", async () => {
    await run("rollback", "shop", "--write");
    expect(await page()).toBe("good: ");
    expect(await project.refuse("restore", "db", "db.tar.gz", "--stack", stack)).toContain(
      "--in-place",
    );
  });

  test("a restore in place brings back the rows, and restarts only the database", async () => {
    const [db] = await site.running("db");
    const others = (await containersWith(stack, {})).filter((container) => container !== db);
    const startTimes = () => Promise.all(others.map((id) => fieldOf(id, "State.StartedAt")));
    const before = await startTimes();
    const question = await project.refuse(
      "restore",
      "db",
      "db.tar.gz",
      "--in-place",
      "--stack",
      stack,
    );
    const [, args] = /`npm run restore -- (.+)` does not ask/.exec(question)!;
    await project.succeed("restore", ...args!.split(" "));
    await expect.poll(page, { timeout: 5000 }).toBe("good: 3 orders");
    expect(await startTimes()).toEqual(before);
    await run("status");
    await expect.poll(() => query("ALERTS"), soon).toEqual([]);
  }, 600_000);

  /** Leaves a killed restore, before which the database had "4 orders". */
  async function killRestore(): Promise<void> {
    const [db] = await site.running("db");
    await site.exec("db", 'rm -f /data/a-first /data/large; echo "4 orders" > /data/rows');
    await killWhileUnpacking(project, ["db", "large.tar.gz", "--stack", stack], async () =>
      expect(await getArchive(clientEngine(), db!, "/data/a-first")).toBeDefined(),
    );
  }

  async function expectPreviousData(output: string): Promise<void> {
    expect(output).toContain("db has the data that it had before the restore.");
    await vi.waitFor(async () => expect(await page()).toBe("good: 4 orders"), 5000);
    expect(await site.exec("db", "ls -A /data")).toBe("rows");
  }

  test("after a killed restore, a plain `pulumi up` starts the same container on its previous data", async () => {
    await site.exec("db", fillForKill);
    await run("backup", "db", "large.tar.gz");
    const db = await site.running("db");
    await killRestore();
    for (const output of [
      await project.refuse("status", "--stack", stack),
      await site.pulumi.succeed("preview"),
    ])
      expect(output).toContain("A restore is running, or was interrupted.");
    expect(await site.running("db")).toEqual([]);
    await expectPreviousData(await site.pulumi.succeed("up", ...atOnce));
    expect(await site.running("db")).toEqual(db);
  });

  test("the other app has served every request", async () => {
    const { requests, failures } = await loads!.blog.end();
    expect(failures).toEqual({});
    expect(requests).toBeGreaterThan(1000);
  });

  test("the rolled back image and a killed restore both outlast a plain `pulumi destroy`", async () => {
    await site.pulumi.succeed("config", "set", "protect", "false");
    await site.pulumi.succeed("up", ...atOnce);
    await killRestore();
    await site.pulumi.succeed("destroy", ...atOnce);
    await expectPreviousData(await site.pulumi.succeed("up", ...atOnce));
    await project.expectNoChange(stack);
  }, 600_000);

  test("`stop` keeps that image too, and `stop --volumes` removes it", async () => {
    const [image] = /serf-[\w-]+:shop-\w+/.exec(project.read(`Pulumi.${stack}.yaml`))!;
    expect(await run("stop")).toMatch(/The image .*shop-\w+.* is kept like data/);
    await docker(["image", "inspect", image]);
    await run("stop", "--volumes", "--yes");
    expect(await remainsOf(stack)).toEqual([]);
  }, 600_000);
});
