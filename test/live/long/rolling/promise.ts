/** Compares what a review promises with what Docker's events show of a plain `pulumi up`. The tests run in order. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { eventsDuring } from "../../support/engineEvents.ts";
import { atOnce, containerUrn, PlainPulumi } from "../../support/plainPulumi.ts";
import type { Project } from "../../support/project.ts";

interface Place {
  /** The addresses of the Docker engines. Default: this machine's. */
  readonly hosts?: readonly string[];
  readonly settings: object;
}

const minUptime = 3;
const db = ["db-1", "db-2", "db-3"];

export function testPromises(project: Project, stack: string, place: () => Place): void {
  const pulumi = new PlainPulumi(project, stack);
  const prefix = `serf-${stack}-`;
  const up = (...args: string[]) => pulumi.succeed("up", ...atOnce, ...args);
  const versions = { db: "1", cache: "1", web: "1", api: "1" };

  function configure(changed: Partial<typeof versions> = {}): void {
    Object.assign(versions, changed);
    const program = (name: keyof typeof versions, build = "server") => ({
      build,
      port: 8000,
      minUptime,
      startTimeout: 60,
      environment: { VERSION: versions[name] },
    });
    const workload = {
      ...program("db", "db"),
      volumes: { data: "/data" },
      // A full database fails its check until two members have a new version, but keeps serving.
      checkCommand:
        "! grep -q typo /tmp/db.conf && test $(serf members -status alive -tag full=yes | wc -l) -lt 2",
      joinFirst: true,
      templates: {
        "/tmp/db.conf": { source: "db.tmpl", reload: ["sh", "-c", "date +%s > /tmp/reloaded"] },
      },
    };
    const groups = {
      db: { count: 3, workload },
      cache: { count: 1, workload: program("cache") },
      web: { count: 1, app: { ...program("web"), after: ["db"] } },
      api: { count: 1, workload: { ...program("api"), after: ["web"] } },
    };
    project.configure(stack, {
      joiners: 0,
      maxUnavailable: 1,
      convergenceTimeout: 120,
      groups,
      ...place().settings,
    });
  }

  function writeImage(folder: string, ...steps: string[]): void {
    const serve =
      "[ $VERSION != bad ] || exit 1; trap exit TERM; httpd -p 8000 -h /www; sleep 9999 & wait";
    project.writeImage(folder, [
      "RUN mkdir /www && echo ok > /www/index.html",
      ...steps,
      `CMD ${serve}`,
    ]);
  }

  function exec(member: string, ...command: string[]): Promise<string> {
    const engines = place().hosts?.map((host) => [`--host=${host}`]) ?? [[]];
    return Promise.any(
      engines.map((engine) => docker([...engine, "exec", prefix + member, ...command], 60_000)),
    );
  }

  /** The members of each step in the review, with commas. */
  async function promised(): Promise<string[]> {
    const { output } = await project.run("preview", "--summary", "--stack", stack);
    const rows = [...output.matchAll(new RegExp(`^${prefix}(\\S+) .* (step \\d+|at once)`, "gm"))];
    expect(rows, output).not.toEqual([]);
    return [...Map.groupBy(rows, ([, , step]) => step).values()].map((step) =>
      step.map(([, name]) => name).join(),
    );
  }

  /** The members that were down together, step by step. A workload is down until `minUptime` after its start. */
  async function observed(work: () => Promise<unknown>): Promise<string[]> {
    const attribute = (name: string) => `{{index .Actor.Attributes "${name}"}}`;
    const format = [
      "{{.Time}}",
      "{{.Action}}",
      ...["name", "serf.role", "signal", "serf.workload"].map(attribute),
    ].join(" ");
    const events = await eventsDuring(stack, ["kill", "start"], format, work, place().hosts);
    const downUntil = new Map<string, number>();
    const steps: Set<string>[] = [];
    for (const [time, action, name = "", role = "", signal, workload] of events.map((event) =>
      event.split(" "),
    )) {
      // The other signals make an agent reload.
      const isReload = action === "kill" && signal !== "15" && signal !== "9";
      if (!["seed", "joiner", "host"].includes(role) || isReload) continue;
      if (action === "start") {
        downUntil.set(name, Number(time) + (workload ? minUptime : 0));
        continue;
      }
      if ([...downUntil.values()].every((until) => until <= Number(time))) steps.push(new Set());
      steps.at(-1)!.add(name.slice(prefix.length));
      downUntil.set(name, Infinity);
    }
    expect(
      [...downUntil].filter(([, until]) => until === Infinity),
      "stranded members",
    ).toEqual([]);
    return steps.map((step) => [...step].join());
  }

  test("a stack with workloads, an app and `after` comes up", async () => {
    for (const folder of ["server", "db"]) writeImage(folder);
    project.write("db.tmpl", "one\n");
    configure();
    await pulumi.select();
    await up();
  });

  test("a transform replaces the members in the review's steps", async () => {
    const manual = readFileSync("docs/reference/pulumi.md", "utf8");
    const transform = /## Transforms[^]*?```ts\n([^`]+)/.exec(manual)![1]!;
    project.write("index.ts", transform + project.read("index.ts"));
    const steps = await promised();
    expect(steps).toEqual(expect.arrayContaining(["seed", "web-1", "cache-1", ...db, "api-1"]));
    expect(await observed(up)).toEqual(steps);
  });

  test("--replace takes one member at a time", async () => {
    const options = ["db-1", "db-3"].flatMap((name) => ["--replace", containerUrn(name)]);
    expect(await observed(() => up(...options))).toEqual(["db-1", "db-3"]);
  });

  test("a backup that begins while `up` builds an image waits for the change", async () => {
    writeImage("db", `RUN sleep 10 # ${Date.now()}`);
    expect(await promised()).toEqual(db);
    const steps = await observed(async () => {
      const running = pulumi.start("up", ...atOnce);
      await expect
        .poll(running.output, { timeout: 120_000 })
        .toMatch(/db-workload\S* (creating|updating)/);
      expect(await project.succeed("backup", "--stack", stack, "db", "db.tar.gz")).toContain(
        "Waiting for the up",
      );
      for (const member of db) expect(running.output()).toContain(`${member} created replacement`);
      expect(await running.ended).toMatchObject({ code: 0 });
    });
    expect(steps).toEqual(db);
  });

  test("members that serve but are not ready go one after the other", async () => {
    for (const member of db) await exec(member, "serf", "tags", "-set", "full=yes");
    for (const member of db)
      await expect
        .poll(() => exec(member, "/usr/local/libexec/serf-member", "ready"), {
          timeout: 60_000,
          interval: 1000,
        })
        .toContain("checkCommand");
    configure({ db: "2" });
    expect(await promised()).toEqual(db);
    expect(await observed(up)).toEqual(db);
  });

  const contents = () => Promise.all(db.map((member) => exec(member, "cat", "/tmp/db.conf")));

  test("an edited template that breaks its member reaches no other", async () => {
    project.write("db.tmpl", "typo\n");
    expect(await pulumi.fail("up", ...atOnce)).toMatch(
      /has stopped at \S+db-1.*fails its checkCommand/s,
    );
    expect(await contents()).toEqual(["typo\n", "one\n", "one\n"]);
  });

  test("an edited template rolls in the review's steps, and replaces nobody", async () => {
    project.write("db.tmpl", "two\n");
    expect(await promised()).toEqual(db);
    expect(await observed(up)).toEqual([]);
    expect(await contents()).toEqual(["two\n", "two\n", "two\n"]);
    const times = await Promise.all(
      db.map(async (member) => Number(await exec(member, "cat", "/tmp/reloaded"))),
    );
    for (const index of [1, 2])
      expect(times[index]! - times[index - 1]!).toBeGreaterThanOrEqual(minUptime);
  });

  test("a rejected release strands no member, and one `up` completes the change", async () => {
    configure({ cache: "2", web: "bad", api: "2" });
    const before = await observed(async () =>
      expect(await pulumi.fail("up", ...atOnce)).toContain("groups.web.app"),
    );
    expect(before).not.toContain("api-1");
    configure({ web: "2" });
    expect([...before, ...(await observed(up))]).toEqual(["cache-1", "api-1"]);
    await pulumi.succeed("preview", "--expect-no-changes");
  });
}
