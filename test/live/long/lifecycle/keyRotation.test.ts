// `rotate-key` deploys nothing but the key, and no revert brings a key back. The tests run in order.
import { chmodSync, mkdirSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-key-rotation";
const file = `Pulumi.${stack}.yaml`;
const app = { build: "examples/web", port: 8000, stopTimeout: 1, files: { "/page": "./page" } };
const image = `${stack}:latest`;
const workload = { image, command: "sleep 100000", stopTimeout: 1 };
const groups = { web: { count: 1, app }, own: { count: 1, workload } };
const config = { joiners: 0, handlerFolder: "scripts", groups };
const project = projectWith({ [stack]: config }, { isUp: false });

const command = (name: string, ...args: string[]) =>
  project.succeed(name, ...args, "--stack", stack);
const refused = (name: string, ...args: string[]) =>
  project.refuse(name, ...args, "--stack", stack);
const keyring = async () =>
  String(JSON.parse(await docker(["exec", `serf-${stack}-seed`, "cat", "/run/serf/keyring"])));
const everything = async () => [project.read(file), await keyring(), await containersOf(stack)];

beforeAll(async () => {
  mkdirSync(project.path("scripts"));
  project.write("scripts/own", "#!/bin/sh\n");
  chmodSync(project.path("scripts/own"), 0o755);
  project.write("page", "first\n");
  await docker(["tag", await busyboxImage(), image]);
  await command("start");
});

afterAll(() => docker(["image", "rm", image]));

async function expectRefusal(named: string): Promise<void> {
  const before = await everything();
  expect(await refused("rotateKey")).toContain(named);
  expect(await everything()).toEqual(before);
}

async function expectOnlyNewKey(): Promise<void> {
  const [key, containers] = [await keyring(), await containersOf(stack)];
  await command("rotateKey");
  expect(await keyring()).not.toBe(key);
  expect(await containersOf(stack)).toEqual(containers);
}

test.each([
  ["a setting", file, "  serf:tags: { zone: north }\n", "tags.zone"],
  ["an app's file", "page", "second\n", "The app web is redeployed"],
  [
    "an app's image",
    "examples/web/Dockerfile",
    "\nENV VERSION=2\n",
    "The app web gets a new version",
  ],
  ["a handler", "scripts/own", "echo\n", "The handler own changes"],
  ["the members' image", "docker/handlers/load", "# Upgraded.\n", "members are replaced"],
])("an edit of %s stops it", async (_, edited, addition, named) => {
  const original = project.read(edited);
  project.write(edited, original + addition);
  await expectRefusal(named).finally(() => project.write(edited, original));
});

test("a tag that names another image stops it", async () => {
  const base = await busyboxImage();
  await docker(["run", "--name", stack, base, "true"]);
  await docker(["commit", stack, image]).finally(() => docker(["rm", stack]));
  await expectRefusal("The workload own gets a new image");
  await docker(["image", "rm", image]);
  await docker(["tag", base, image]);
});

test("a stopped member stops it, until `start` has repaired that", async () => {
  await docker(["stop", `serf-${stack}-web-1`], 20_000);
  await expectRefusal("1 member that is down is recreated");
  await command("start");
  await expectOnlyNewKey();
});

test("a key that is requested, but not deployed, is no other change", async () => {
  await command("pulumi", "config", "set", "keyRotation", "5");
  await expectOnlyNewKey();
  expect(project.read(file)).toMatch(/keyRotation: "?5/);
});

test("a reverted keyRotation generates a key that the stack has not had", async () => {
  const [reverted, key] = [project.read(file), await keyring()];
  await command("rotateKey");
  const rotated = await keyring();
  project.write(file, reverted);
  await command("start");
  expect([key, rotated]).not.toContain(await keyring());
});

test("a reverted gossipKey is refused, even while all members are stopped", async () => {
  await command("pulumi", "config", "rm", "keyRotation");
  await command("pulumi", "config", "set", "--secret", "gossipKey", newKey());
  await command("preview", "--save-plan", "plan.json");
  await command("start", "--plan", "plan.json");
  const reverted = project.read(file);
  await expectOnlyNewKey();
  const [present, key] = [project.read(file), await keyring()];

  project.write(file, reverted);
  await docker(
    ["stop", ...["seed", "web-1", "own-1"].map((member) => `serf-${stack}-${member}`)],
    30_000,
  );
  expect(await refused("start")).toContain("an earlier rotation has retired");

  project.write(file, present);
  await command("start");
  expect(await keyring()).toBe(key);
  await project.expectNoChange(stack);
});
