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

test("invalid settings are refused before anything is created", async () => {
  site.writeImage("modern", "RUN --mount=type=cache,target=/cache true");
  project.write("large.bin", "x".repeat(97 * 2 ** 20));
  const refusals: [app: object, message: string][] = [
    [
      { build: "./modern" },
      "app.build uses RUN --mount, which needs BuildKit, but DOCKER_BUILDKIT is 0",
    ],
    [
      { build: { context: "./plain", secrets: ["npm"] } },
      "build.secrets has npm, which is not in secrets",
    ],
    [{ build: { context: "./plain", ssh: ["a b"] } }, "build.ssh[0] must be"],
    [{ files: { "/large": "./large.bin" } }, "app.files has 97 MB, but must have at most 96.5 MB"],
    [{ files: { "/folder": "./missing" } }, "there is no such file or folder"],
    [{ schedule: "@daily", timeZone: "JST" }, "app.timeZone must be"],
  ];
  project.variables = { DOCKER_BUILDKIT: "0" };
  for (const [app, message] of refusals) {
    site.declare({ web: scriptedGroup(idle, app) });
    expect(await site.refuse()).toContain(message);
  }
  project.variables = {};
  expect(await remainsOf(stack)).toEqual([]);
});

test("a build gets a secret, which is hidden in the state and replaces nothing when it changes", async () => {
  site.writeImage("private", "RUN --mount=type=secret,id=npm wc -c < /run/secrets/npm > /length");
  site.declare({
    web: scriptedGroup(idle, { build: { context: "./private", secrets: ["npm"] }, minUptime: 1 }),
  });
  await site.pulumi.select();
  const setSecret = (value: string) =>
    site.pulumi.succeed("config", "set", "--secret", "--path", "secrets.npm", value);
  await setSecret("open sesame");
  expect(await site.pulumi.succeed("up", ...atOnce)).not.toContain("sesame");
  expect(await site.exec("web", "cat /length")).toBe("11");
  expect(await site.pulumi.succeed("stack", "export")).not.toContain("sesame");
  await setSecret("another");
  // BuildKit is only needed for builds.
  project.variables = { DOCKER_BUILDKIT: "0" };
  await project.expectNoChange(stack);
  project.variables = {};
});

test("an image that the user has built is not pulled, and can be rolled back to", async () => {
  const base = await busyboxImage();
  site.declare({
    web: { count: 1, app: { image: own, command: ["sh", "-c", idle], minUptime: 1 } },
  });
  for (const version of ["one", "two"]) {
    site.writeImage("own", `ENV VERSION=${version}`);
    const build = [
      "build",
      "--quiet",
      "--tag",
      own,
      `--build-arg=RUNTIME_IMAGE=${base}`,
      project.path("own"),
    ];
    ownIds.push((await docker(build, 120_000)).trim());
    await site.start();
    expect(await site.exec("web", "echo $VERSION")).toBe(version);
  }
  await project.expectNoChange(stack);
  await project.succeed("rollback", "--stack", stack);
  expect(await site.exec("web", "echo $VERSION")).toBe("one");
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  expect(await docker(["images", "--quiet", own])).not.toBe("");
});

test("a stack owns the images that it builds or rebuilds without BuildKit", async () => {
  site.declare({});
  await site.start();
  project.variables = { DOCKER_BUILDKIT: "0" };
  await project.expectNoChange(stack);
  const dockerfile = project.path("docker/Dockerfile");
  appendFileSync(dockerfile, "ENV REBUILT=yes\n");
  await site.start();
  expect(await docker(["exec", `serf-${stack}-seed`, "sh", "-c", "echo $REBUILT"])).toBe("yes\n");
  await project.expectNoChange(stack);
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
