import { afterAll, beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { containersWith, fieldOf } from "../../support/inspect.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// Rollbacks of single apps in a site with a database and a job. The tests run in order.

const stack = "e2e-rollback";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const rollBack = (...args: string[]) => project.succeed("rollback", ...args, "--stack", stack);

const apps = ["web", "api", "db"];

/** The database's base image. Each version keeps a tag of its own, so that all can be removed. */
const base = `${stack}-base`;

afterAll(() => docker(["image", "rm", "--force", base, `${base}:1`, `${base}:2`]));

async function release(version: number): Promise<void> {
  for (const app of apps) site.writeImage(app, `ENV VERSION=${app}${version}`);
  await site.start();
}

/** The versions of the apps, and that of the job's next run. */
async function versions(): Promise<string> {
  const [job] = await containersWith(stack, { role: "job" }, "--latest");
  const running = await Promise.all(apps.map((app) => site.exec(app, "echo $VERSION")));
  return [...running, /VERSION=(\w+)/.exec(await fieldOf(job!, "Config.Env"))![1]].join(" ");
}

beforeAll(async () => {
  const group = (folder: string, app: object = { minUptime: 0 }) =>
    scriptedGroup(idle, { build: `./${folder}`, ...app });
  site.declare({
    web: group("web"),
    api: scriptedGroup(serve(8000), { build: "./api", port: 8000, stopTimeout: 8 }),
    db: group("db", {
      build: { context: "./db", args: { RUNTIME_IMAGE: base } },
      minUptime: 0,
      volumes: { data: "/data" },
    }),
    report: group("web", { schedule: "@yearly" }),
  });
  await site.buildBaseImage(base, 1);
  await release(1);
  await release(2);
});

test("the kept versions are listed", async () => {
  expect(await rollBack("--list")).toMatch(
    /^VERSION +APP +IMAGE\n(now +\w+ +serf-\S+\n){3}(1 +\w+ +serf-\S+\n){3}/m,
  );
});

test("a rollback of all apps takes the job along, and leaves the database alone", async () => {
  const db = await site.running("db");
  expect(await rollBack()).toMatch(/An app keeps its image if .*: db\./);
  expect(await versions()).toBe("web1 api1 db2 web1");
  expect(await site.running("db")).toEqual(db);
});

test("a database goes back if it is named, and the others stay as they run", async () => {
  await rollBack("db", "--to", "2");
  expect(await versions()).toBe("web1 api1 db1 web1");
});

test("every kept version still has its images after a build has taken the tag of one", async () => {
  await site.buildBaseImage(base, 2);
  await site.start();
  expect(await site.exec("db", "echo $BASE")).toBe("2");
  const rows = (await rollBack("--list")).matchAll(/^(?:now|\d) +\w+ +(\S+)$/gm);
  const images = [...rows].map(([, image]) => image!);
  expect(images).toHaveLength(3 * apps.length);
  await docker(["image", "inspect", "--format", "{{.Id}}", ...images], 60_000);
});

test("with --write the next start does not bring the newer version back", async () => {
  await rollBack("web", "--write");
  expect(await versions()).toBe("web1 api2 db2 web1");
  expect(project.read(`Pulumi.${stack}.yaml`)).toContain('rolled back from build: "./web"');
  await project.expectNoChange(stack);
});

test("a rollback goes back one version after a Ctrl-C while the old instances drain", async () => {
  await site.pulumi.select();
  site.writeImage("api", "ENV VERSION=api3");
  const hold = "(sleep 300 | nc api 8000) > /dev/null 2>&1 &";
  await docker(["exec", `serf-${stack}-seed`, "sh", "-c", hold]);
  const { child, ended } = site.pulumi.start("up", ...atOnce);
  await expect.poll(() => site.get("api:8000"), { timeout: 200_000, interval: 200 }).toBe("api3");
  await pause(2000);
  child.kill("SIGINT");
  expect((await ended).code).not.toBe(0);
  await rollBack("api");
  expect(await site.get("api:8000")).toBe("api2");
});
