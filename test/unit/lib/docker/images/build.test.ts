import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { buildImage, secretVariable } from "../../../../../lib/docker/images/build.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { fakeClients } from "../../../support/fakeClient.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let folder: string;

const buildWith = (build: string) => fakeClients({ version: "20.10.24", build });

beforeEach(() => {
  folder = temporaryFolder();
  // Prints the builder and the arguments it was called with.
  buildWith(`echo "$BUILDX_BUILDER $DOCKER_BUILDKIT: $*" > '${folder}/called'`);
  process.env["BUILDX_BUILDER"] = "in-a-container";
});

test("the error of a failed build names the setting and ends with the build output", async () => {
  buildWith("echo 'libfoo is missing'; echo 'exit code 4' >&2; exit 1");
  const setting = "groups.web.app.build";
  const build = { image: "serf-test:1", context: "docker", buildArgs: {}, labels: {}, setting };
  await expect(buildImage(onlyEngine, build)).rejects.toThrow(
    /^groups\.web\.app\.build cannot be built\. The output ends:\n  libfoo is missing\s+exit code 4$/,
  );
});

test("a build that fails with an exec format error names the engine's architecture", async () => {
  buildWith("echo 'exec /bin/sh: exec format error'; exit 1");
  const build = { image: "a:1", context: "docker", buildArgs: {}, labels: {} };
  await expect(buildImage(new FakeEngine(), build)).rejects.toThrow(
    "cannot be built. The Docker engine runs on amd64, and a step's program or its FROM image may be for another",
  );
});

test("the error of a failed build has none of the build's secrets", async () => {
  buildWith('echo "using $SERF_BUILD_SECRET_0 and $SERF_BUILD_SECRET_1"; exit 1');
  process.env[secretVariable(0)] = "first-token";
  process.env[secretVariable(1)] = "second-token";
  const build = {
    image: "a:1",
    context: "docker",
    buildArgs: {},
    labels: {},
    secrets: ["npm", "git"],
  };
  await expect(buildImage(onlyEngine, build)).rejects.toThrow(/using \[secret\] and \[secret\]$/);
});

test("the image is built on the engine, whatever builder the user has chosen", async () => {
  await buildImage(onlyEngine, {
    image: "serf-test:1",
    context: "docker",
    buildArgs: { SERF_VERSION: "0.11.0" },
    labels: { "serf.stack": "test" },
  });
  expect(readFileSync(join(folder, "called"), "utf8")).toBe(
    "default 1: build --force-rm --tag serf-test:1 --build-arg SERF_VERSION=0.11.0 --label serf.stack=test docker\n",
  );
});

test.each(["20.10", "29.0"])(
  "buildx builds on an engine %s that a context selects, as with Docker Desktop",
  async (version) => {
    delete process.env["DOCKER_HOST"];
    const build = `echo "$DOCKER_HOST $DOCKER_BUILDKIT" > '${folder}/called'`;
    fakeClients({ version: "29.5.2", buildx: "in another context", build });
    const host = "unix:///home/anna/.docker/run/docker.sock";
    const engine = Object.assign(new FakeEngine(), {
      address: { host },
      apiVersion: version === "20.10" ? 41 : 52,
    });
    await buildImage(engine, {
      image: "serf-test:1",
      context: "docker",
      buildArgs: {},
      labels: {},
    });
    expect(readFileSync(join(folder, "called"), "utf8")).toBe(`${host} 1\n`);
  },
);

test("the user's own handlers join those of the context", async () => {
  const own = join(folder, "own");
  mkdirSync(own);
  writeFileSync(join(own, "deploy"), "", { mode: 0o755 });
  buildWith(`for context; do :; done; ls -l "$context" "$context/handlers" > '${folder}/called'`);
  const handlerFolder = relative(".", own);
  await buildImage(onlyEngine, {
    image: "a:1",
    context: "docker",
    buildArgs: {},
    labels: {},
    handlerFolder,
  });
  const listed = readFileSync(join(folder, "called"), "utf8");
  for (const name of ["hosts", "load", "deploy"]) {
    expect(listed).toMatch(new RegExp(`^-rwxr-xr-x.* ${name}$`, "m"));
  }
  expect(listed).toContain(" Dockerfile\n");
  const [, context = ""] = /^(.*)\/handlers:$/m.exec(listed)!;
  expect(existsSync(context)).toBe(false);
});

test("Docker Compose's keys become client options, and `~` is this user's home folder", async () => {
  process.env["HOME"] = folder;
  mkdirSync(join(folder, "web"));
  for (const file of ["web/Dockerfile.prod", "key"]) writeFileSync(join(folder, file), "");
  const source = { context: "~/web", dockerfile: "Dockerfile.prod", target: "site" };
  const mounts = { secrets: ["npm"], ssh: ["git=~/key"] };
  await buildImage(onlyEngine, {
    image: "serf-test:1",
    ...source,
    ...mounts,
    buildArgs: {},
    labels: {},
  });
  expect(readFileSync(join(folder, "called"), "utf8")).toContain(
    `--target site --secret id=npm,env=SERF_BUILD_SECRET_0 --ssh git=${folder}/key ` +
      `--file ${folder}/web/Dockerfile.prod ${folder}/web\n`,
  );
});
