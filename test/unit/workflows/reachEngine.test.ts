import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { execute } from "../../workflows/machine.ts";

// test/live/long/workflows logs in to a real server with what this script writes.

const secrets = { ENGINE_SSH_KEY: "a key\r\nof Windows", ENGINE_KNOWN_HOSTS: "a host's key" };

function runner(kind: string) {
  const folder = mkdtempSync(join(tmpdir(), "serf-reach-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [HOME, RUNNER_TEMP, GITHUB_PATH] = [
    join(folder, "home"),
    join(folder, "temp"),
    join(folder, "path"),
  ];
  for (const path of [HOME, RUNNER_TEMP]) mkdirSync(path);
  writeFileSync(GITHUB_PATH, "");
  const env = {
    PATH: process.env["PATH"],
    HOME,
    RUNNER_TEMP,
    GITHUB_PATH,
    RUNNER_ENVIRONMENT: kind,
  };
  const reach = (given: object) =>
    execute(resolve(".ci", "reach-engine"), [], "/", { ...env, ...given });
  return { ...env, reach };
}

test("every job of a runner gets the key, and only in the folder that the runner empties", async () => {
  const { reach, HOME, RUNNER_TEMP, GITHUB_PATH } = runner("self-hosted");
  expect([(await reach(secrets)).code, (await reach(secrets)).code]).toEqual([0, 0]);
  expect(readdirSync(HOME)).toEqual([]);
  const [folder = ""] = readFileSync(GITHUB_PATH, "utf8").split("\n");
  expect(folder.startsWith(RUNNER_TEMP)).toBe(true);
  expect(readFileSync(join(folder, "key"), "utf8")).toBe("a key\nof Windows\n");
  expect(statSync(join(folder, "key")).mode & 0o077).toBe(0);
});

test("a self-hosted runner needs no key", async () => {
  const { reach, RUNNER_TEMP } = runner("self-hosted");
  expect((await reach({ ENGINE_SSH_KEY: "", ENGINE_KNOWN_HOSTS: "" })).code).toBe(0);
  expect(readdirSync(RUNNER_TEMP)).toEqual([]);
});

test.each(Object.keys(secrets))("a job without %s says where to set it", async (name) => {
  const { code, output } = await runner("github-hosted").reach({ ...secrets, [name]: "" });
  expect(code).toBe(1);
  expect(output).toContain(`::error::${name} is empty`);
});
