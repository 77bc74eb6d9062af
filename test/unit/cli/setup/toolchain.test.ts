import { spawnSync } from "node:child_process";
import { readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { query } from "../../../../lib/docker/api.ts";
import { run } from "../../../../lib/system/run.ts";
import { EngineServer } from "../../support/engineServer.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

let home: string;

beforeEach(() => {
  home = temporaryFolder();
});

/** Node.js's compile cache, so that a command starts faster. */
const compiled = resolve("node_modules/.cache/check/programs");

/** The environment of a machine that has only Node.js, where nothing is to be installed. */
function bareMachine(more: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const own = { HOME: home, XDG_CACHE_HOME: home, PATH: home, SERF_INSTALL: "no" };
  return { ...own, NODE_COMPILE_CACHE: compiled, ...more };
}

/** The error output of a command that fails there. */
function refusal(command: string, more: NodeJS.ProcessEnv = {}): string {
  const [name, ...args] = command.split(" ");
  const options = { env: bareMachine(more), encoding: "utf8" } as const;
  const { status, stderr } = spawnSync(process.execPath, [`cli/${name!}.ts`, ...args], options);
  expect(status).toBe(1);
  return stderr;
}

test.each([
  // The machine that runs the test may have an engine; it has no client in this environment.
  ["setup", /^error: (No|A) Docker engine answers.* Nothing was installed, since SERF_INSTALL/],
  ["setup --no-engine", /^error: Pulumi is not installed: .*`pulumi plugin install resource/],
  ["start", /^error: Pulumi is not installed: .* Nothing was installed, since SERF_INSTALL/m],
  ["preview --offline", /^error: Pulumi is not installed: /],
])("with SERF_INSTALL=no `%s` says what is missing", (command, sentence) => {
  expect(refusal(command)).toMatch(sentence);
  expect(readdirSync(home)).toEqual([]);
});

test("with SERF_PULUMI=pinned an installed Pulumi is not used", () => {
  writeFileSync(join(home, "pulumi"), "", { mode: 0o755 });
  const setup = (choice: string) => refusal("setup --no-engine", { SERF_PULUMI: choice });
  expect(setup("")).toMatch(/^error: Pulumi plugins are missing: /);
  expect(setup("pinned")).toMatch(/^error: Pulumi is not installed: /);
});

test.each([
  ["SERF_PULUMI", "3.1.0", 'SERF_PULUMI must be pinned or unset, but is "3.1.0"'],
  ["SERF_INSTALL", "never", 'SERF_INSTALL must be yes or no, but is "never"'],
])("%s=%s is refused", (name, value, sentence) => {
  expect(refusal("setup --no-engine", { [name]: value })).toBe(`error: ${sentence}\n`);
  expect(readdirSync(home)).toEqual([]);
});

test("a missing client is not mistaken for a missing engine", async () => {
  const engine = await EngineServer.start();
  engine.answers = {
    "GET /v1.41/version": { body: '{"Version":"29.0.0"}' },
    "GET /v1.41/info": { body: "{}" },
    [`GET /v1.41/networks?${query({ filters: { driver: ["bridge"] } })}`]: { body: "[]" },
    "GET /v1.41/images/json": { body: "[]" },
  };
  const env = bareMachine({ DOCKER_HOST: process.env["DOCKER_HOST"] });
  await expect(run(process.execPath, ["cli/setup.ts"], { env })).rejects.toThrow(
    "A Docker engine answers, but its client, the program docker, is not installed. Install it as https://",
  );
  engine.stop();
});

test("Podman's socket is refused", async () => {
  const engine = await EngineServer.start();
  engine.pingHeaders = { "Libpod-Api-Version": "5.8.2" };
  engine.answers = {
    "GET /v1.41/version": { body: '{"Version":"5.8.2"}' },
    "GET /v1.41/images/json": { body: "[]" },
  };
  const { DOCKER_HOST } = process.env;
  const env = bareMachine({ DOCKER_HOST });
  await expect(run(process.execPath, ["cli/setup.ts"], { env })).rejects.toThrow(
    `error: DOCKER_HOST is ${DOCKER_HOST!}, but Podman answers there, which is not supported`,
  );
});
