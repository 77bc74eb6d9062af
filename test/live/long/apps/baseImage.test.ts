import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { provideProgram } from "../../../bench/support/goProgram.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { registryConfig, registryProgram } from "../../swarm/bed/registry.ts";

// An app and a workload with build.pull, whose base image gets a fix. The tests run in order.

const stack = "e2e-base-image";
const registry = "127.0.0.1:18139";
const base = `${registry}/base`;
const folder = temporaryFolder();
let server: ChildProcess;

// Runs after the teardown of the stack, which uses the images.
afterAll(async () => {
  server.kill();
  const ids = (await docker(["images", "--quiet", base])).split("\n").filter(Boolean);
  await docker(["rmi", "--force", ...ids]).catch(() => undefined);
});

const program = { build: { context: "./site", pull: true }, minUptime: 0, stopTimeout: 1 };
const groups = {
  web: { count: 1, app: { ...program, sharedVolumes: { uploads: "/uploads" } } },
  work: { count: 1, workload: program },
};
const project = projectWith(
  { [stack]: { hostAgent: false, joiners: 0, groups } },
  { isUp: false, timeout: 600_000 },
);
const run = (name: string) => project.succeed(name, "--stack", stack);

/** Moves the tag in the registry. On the engine it keeps naming the old edition. */
async function publish(edition: string): Promise<void> {
  writeFileSync(join(folder, "Dockerfile"), `FROM ${await busyboxImage()}\nENV EDITION=${edition}`);
  await docker(["build", "--tag", base, "--tag", `${base}:${edition}`, folder], 120_000);
  await docker(["push", base], 120_000);
  await docker(["tag", `${base}:old`, base]);
}

async function editions(): Promise<string[]> {
  const containers = [...(await containersWith(stack, { role: "app" })), `serf-${stack}-work-1`];
  return await Promise.all(
    containers.map((id) => docker(["exec", id, "sh", "-c", "printf $EDITION"])),
  );
}

beforeAll(async () => {
  const executable = join(await provideProgram(registryProgram), registryProgram.program);
  server = spawn(executable, ["serve", registryConfig], {
    stdio: "ignore",
    env: {
      REGISTRY_HTTP_ADDR: registry,
      REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY: project.path("registry"),
    },
  });
  await eventually("The registry", 10_000, () =>
    fetch(`http://${registry}/v2/`).catch(() => undefined),
  );
  mkdirSync(project.path("site"));
  project.write("site/Dockerfile", `FROM ${base}\nCMD ["sleep", "1d"]`);
  await publish("old");
  await run("start");
});

test("a moved base image is deployed without an edit", async () => {
  await publish("fixed");
  expect(await run("start")).toContain(`The tag ${base} has moved`);
  expect(await editions()).toEqual(["fixed", "fixed"]);
  await project.expectNoChange(stack);
});

test("a plain rollback works without the registry, and with shared uploads", async () => {
  server.kill();
  expect(await run("rollback")).toMatch(/Warning: the data of web[^]*could not be looked up/);
  expect(await editions()).toEqual(["old", "fixed"]);
});
