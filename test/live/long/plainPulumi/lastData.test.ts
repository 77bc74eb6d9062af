import { type ChildProcess, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { containersOf, containersWith } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { registryConfig, registryProgram } from "../../swarm/bed/registry.ts";
import { idle } from "../apps/scripted.ts";

// An app and a workload start on the data, and with the image, that they last had. The tests run in order.

const stack = "e2e-last-data";
const registry = "127.0.0.1:18931";
const image = `${registry}/database`;
const folder = temporaryFolder();
let server: ChildProcess;

async function removeImages(): Promise<void> {
  const ids = (await docker(["images", "--quiet", image])).split("\n").filter(Boolean);
  if (ids.length > 0) await docker(["rmi", "--force", ...new Set(ids)], 60_000);
}

// Runs after the teardown of the stack, which uses the images.
afterAll(async () => {
  server.kill();
  await removeImages();
});

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);
const named = (name: string) => `serf-${stack}-${name}`;
const up = () => pulumi.succeed("up", ...atOnce);

/** The groups' names. The image declares /data, and each group's entries of `detachedVolumes` are kept. */
let [app, workload] = ["db", "kv"];
const detached: Record<string, Record<string, string>> = {};

function declare(): void {
  const program = (group: string) => ({
    image,
    command: ["sh", "-c", idle],
    minUptime: 0,
    stopTimeout: 2,
    volumes: { [`logs-${group.slice(0, 2)}`]: `/${group.slice(0, 2)}` },
    detachedVolumes: detached[group] ?? {},
  });
  const groups = {
    [app]: { count: 1, app: program(app) },
    [workload]: { count: 2, workload: program(workload) },
  };
  // A plan for a destroyed stack reserves no ports.
  const ports = { gossipPort: 18_932, rpcPort: 18_933 };
  project.configure(stack, { hostAgent: false, joiners: 0, groups, ...ports });
}

function addAdvisedEntries(output: string): void {
  const advice = /groups\.([\w-]+)\.\w+ would start .*`detachedVolumes: \{ (\S+): (\S+) \}`/g;
  for (const [, group, key, path] of output.matchAll(advice))
    (detached[group!] ??= {})[key!] = path!;
  declare();
}

async function instances(): Promise<string[]> {
  const apps = await containersWith(stack, { role: "app" });
  return [...apps, named(`${workload}-1`), named(`${workload}-2`)];
}

async function inEach(script: string): Promise<string[]> {
  const run = async (id: string) => (await docker(["exec", id, "sh", "-c", script])).trim();
  return await Promise.all((await instances()).map(run));
}

const rows = () => inEach("cat /data/rows || echo none");
const versions = () => inEach("echo $VERSION");

/** Moves the tag in the registry only. */
async function publish(version: number): Promise<void> {
  const steps = [`FROM ${await busyboxImage()}`, `ENV VERSION=${version}`, "VOLUME /data"];
  writeFileSync(join(folder, "Dockerfile"), steps.join("\n"));
  await docker(["build", "--tag", image, folder], 120_000);
  await docker(["push", image], 120_000);
  await docker(["rmi", image]);
}

/** As a clean-up of Docker does while they are down. The workload's second member keeps its data. */
async function deleteData(...volumes: readonly string[]): Promise<void> {
  await docker(["rm", "--force", ...(await instances()).slice(0, 2)], 60_000);
  await docker(["volume", "rm", ...volumes], 60_000);
}

const deleted = ["db-1-data", "db-1-logs-db", "kv-1-data", "kv-1-logs-kv"].map(named);
const refusedIn = (output: string) =>
  [...new Set(output.match(/(?<=since the volume )\S+(?= has been deleted)/g))].sort();

beforeAll(async () => {
  const executable = join(await provideProgram(registryProgram), registryProgram.program);
  server = spawn(executable, ["serve", registryConfig], {
    stdio: "ignore",
    env: {
      REGISTRY_HTTP_ADDR: registry,
      REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY: project.path("registry"),
    },
  });
  const ask = () => fetch(`http://${registry}/v2/`).catch(() => undefined);
  expect((await eventually("The registry", 30_000, ask)).status).toBe(200);
  await publish(1);
  declare();
  await pulumi.select();
  await up();
  await inEach("echo saved > /data/rows");
  for (const group of [app, workload])
    await project.succeed("backup", group, `${group}.tar.gz`, "--stack", stack);
  await inEach("echo newer > /data/rows");
}, 900_000);

test("deleted volumes are refused and reported, and the advised restore brings back only them", async () => {
  await deleteData(...deleted);
  // That recreates the volume.
  await docker(
    ["run", "--rm", `--volume=${deleted[0]!}:/look`, await busyboxImage(), "ls", "/look"],
    60_000,
  );
  expect(await project.refuse("backup", workload, "partial.tar.gz", "--stack", stack)).toContain(
    "would lack",
  );
  const before = await containersOf(stack);
  const output = await pulumi.fail("up", ...atOnce);
  expect(refusedIn(output)).toEqual(deleted);
  expect(await containersOf(stack)).toEqual(before);
  const status = await project.exit(1, "status", "--stack", stack);
  const drift = await project.exit(1, "drift", "--json", "--stack", stack);
  for (const volume of deleted) {
    expect(status).toContain(`The volume ${volume} was removed.`);
    expect(drift).toContain(`"what": "volume ${volume}"`);
  }
  expect(status).not.toContain("repairs");
  for (const line of new Set(output.match(/(?<=`npm run restore -- )[^`]+/g))) {
    const args = line.replace(/(\w+) FILE$/, "$1 $1.tar.gz").split(" ");
    await project.succeed("restore", ...args);
  }
  await up();
  expect(await rows()).toEqual(["saved", "saved", "newer"]);
  await project.succeed("drift", "--stack", stack);
});

test("after a refresh, the advised entries give the data up, once", async () => {
  await deleteData(...deleted);
  await pulumi.succeed("refresh", ...atOnce);
  const output = await pulumi.fail("preview");
  expect(refusedIn(output)).toEqual(deleted);
  addAdvisedEntries(output);
  expect(await project.succeed("preview", "--summary", "--stack", stack)).toContain(
    "/data starts empty",
  );
  await pulumi.succeed("preview", "--save-plan=plan.json");
  await pulumi.succeed("up", "--plan=plan.json", ...atOnce);
  expect(await rows()).toEqual(["none", "none", "newer"]);
  await project.expectNoChange(stack);

  await deleteData(...deleted);
  const again = await pulumi.fail("up", "--refresh", ...atOnce);
  expect(refusedIn(again)).toEqual(deleted);
  addAdvisedEntries(again);
  await up();
});

test("a moved tag is not followed after a destroy, even if the containers were gone before", async () => {
  await inEach("echo first > /data/rows");
  await docker(["rm", "--force", ...(await instances())], 60_000);
  await pulumi.succeed("destroy", ...atOnce);
  await removeImages();
  await publish(2);
  await pulumi.succeed("preview", "--save-plan=plan.json");
  expect(await pulumi.succeed("up", "--plan=plan.json", ...atOnce)).toContain("has a new image");
  expect(await versions()).toEqual(["1", "1", "1"]);
  expect(await rows()).toEqual(["first", "first", "first"]);
  await project.expectNoChange(stack);
});

test("groups that are renamed back are refused their stale volumes, also after a destroy", async () => {
  [app, workload] = ["db-new", "kv-new"];
  declare();
  // Only an `up` knows the folders of the image.
  for (const command of [["preview"], ["up", ...atOnce]])
    addAdvisedEntries(await pulumi.fail(...command));
  await up();
  await inEach("echo second > /data/rows");
  [app, workload] = ["db", "kv"];
  declare();
  const stale = (name: string) => `To start with the older data in ${named(name)}`;
  const whileUp = await pulumi.fail("up", ...atOnce);
  await docker(["volume", "rm", `serf-${stack}.last-use`]);
  await pulumi.succeed("destroy", ...atOnce);
  const afterDestroy = await pulumi.fail("up", ...atOnce);
  for (const output of [whileUp, afterDestroy])
    for (const volume of ["db-1-data", "kv-2-logs-kv"]) expect(output).toContain(stale(volume));
  addAdvisedEntries(afterDestroy);
  await up();
  expect(await rows()).toEqual(["first", "first", "first"]);
});

test("`stop --volumes` leaves nothing, and the next start is afresh", async () => {
  await project.succeed("stop", "--volumes", "--stack", stack);
  expect(await docker(["volume", "ls", "--quiet", `--filter=name=serf-${stack}`])).toBe("");
  await project.succeed("start", "--stack", stack);
  expect(await rows()).toEqual(["none", "none", "none"]);
  expect(await versions()).toEqual(["2", "2", "2"]);
});
