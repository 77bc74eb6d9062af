import { appendFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { idle, ScriptedStack, scriptedGroup } from "./scripted.ts";

// Images that are built on the engine, by the stack or by its user. The tests run in order.

const stack = "e2e-builds";
const own = "serf-e2e-own-image:latest";
const ownIds: string[] = [];

// Runs after the teardown of the stack, which uses the images.
afterAll(() => docker(["rmi", "--force", ...ownIds]).catch(() => undefined));

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

const groups = {
  private: scriptedGroup(idle, { build: { context: "./private", secrets: ["npm"] }, minUptime: 1 }),
  own: { count: 1, app: { image: own, command: ["sh", "-c", idle], minUptime: 1 } },
};

const setSecret = (value: string) =>
  site.pulumi.succeed("config", "set", "--secret", "--path", "secrets.npm", value);

async function buildOwnImage(version: string): Promise<void> {
  // Otherwise it could be a step of another file's image, and the provider does not find an untagged image that has a child.
  site.writeImage("own", `ENV VERSION=${version} STACK=${stack}`);
  const options = ["--quiet", "--tag", own, `--build-arg=RUNTIME_IMAGE=${await busyboxImage()}`];
  ownIds.push((await docker(["build", ...options, project.path("own")], 120_000)).trim());
}

const ownVersion = () => site.exec("own", "echo $VERSION");

test("a build gets a secret, which is hidden in the output and in the state", async () => {
  site.writeImage("private", "RUN --mount=type=secret,id=npm wc -c < /run/secrets/npm > /length");
  await buildOwnImage("one");
  site.declare(groups);
  await site.pulumi.select();
  await setSecret("open sesame");
  expect(await site.pulumi.succeed("up", ...atOnce)).not.toContain("sesame");
  expect(await site.exec("private", "cat /length")).toBe("11");
  expect(await site.pulumi.succeed("stack", "export")).not.toContain("sesame");
});

test("an image that the user has built is not pulled, and its tag is followed", async () => {
  expect(await ownVersion()).toBe("one");
  await buildOwnImage("two");
  await site.start();
  expect(await ownVersion()).toBe("two");
});

test("another secret replaces nothing, and BuildKit is only needed for builds", async () => {
  await setSecret("another");
  project.variables = { DOCKER_BUILDKIT: "0" };
  await project.expectNoChange(stack);
  project.variables = {};
});

test("the user's image can be rolled back to", async () => {
  await project.succeed("rollback", "--stack", stack);
  expect(await ownVersion()).toBe("one");
});

test("a stack owns the images that it rebuilds without BuildKit, but not the user's", async () => {
  site.declare({ own: groups.own });
  project.variables = { DOCKER_BUILDKIT: "0" };
  appendFileSync(project.path("docker/Dockerfile"), "ENV REBUILT=yes\n");
  await site.start();
  expect(await docker(["exec", `serf-${stack}-seed`, "sh", "-c", "echo $REBUILT"])).toBe("yes\n");
  await project.expectNoChange(stack);
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await docker(["images", "--quiet", own])).not.toBe("");
});
