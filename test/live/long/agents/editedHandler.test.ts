import { mkdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// What Pulumi and the commands add to test/live/engine/cluster/editedHandlers.test.ts. The tests run in order.

const stack = "e2e-edited-handler";
const joiner = `serf-${stack}-joiner-1`;
const base = { joiners: 1, hostAgent: false };
const project = projectWith({ [stack]: base }, { timeout: 600_000 });
const command = (code: number, name: string, ...args: string[]) =>
  project.exit(code, name, "--stack", stack, ...args);

const writeHandler = (text: string) =>
  writeFileSync(project.path("handlers/version"), text, { mode: 0o755 });
const answer = () => docker(["exec", joiner, "handle", "version", "30"]);

let containers: unknown;

beforeAll(async () => {
  containers = await containersOf(stack);
  mkdirSync(project.path("handlers"));
});

afterEach(async () => expect(await containersOf(stack)).toEqual(containers));

test("the first handler reaches the running members", async () => {
  writeHandler("echo 1");
  const handlers = { version: "query:version" };
  project.configure(stack, { ...base, handlerFolder: "./handlers", handlers });
  await command(0, "start");
  expect(await answer()).toBe("1\n");
});

test("an edit that cannot run reaches no member", async () => {
  writeHandler("#!/usr/bin/ruby\n");
  expect(await command(1, "start")).toContain("handlers.version needs /usr/bin/ruby");
  expect(await answer()).toBe("1\n");
});

test("the review names an edited handler, and its saved plan delivers it", async () => {
  writeHandler("echo 2");
  const review = await command(0, "preview", "--summary", "--save-plan", "plan.json");
  expect(review).toContain("The handler version changes. 2 members reload their configuration.");
  await command(0, "start", "--plan", "plan.json");
  expect(await answer()).toBe("2\n");
});

test("a changed copy is drift, which `up` repairs", async () => {
  const image = (await docker(["inspect", "--format={{.Image}}", joiner])).trim();
  const edit = "for file in /config/editions/*/version; do echo echo 3 > $file; done";
  const asRoot = ["--user=0", "--entrypoint=sh", `--volume=serf-${stack}-config:/config`];
  await docker(["run", "--rm", ...asRoot, image, "-c", edit]);
  expect(await answer()).toBe("3\n");
  expect(await command(1, "drift")).toMatch(/file of handlerFolder in .* as written +changed/);
  await command(0, "start");
  expect(await answer()).toBe("2\n");
  await project.expectNoChange(stack);
});
