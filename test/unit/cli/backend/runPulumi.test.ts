import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { beforeEach, expect, test } from "vitest";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const isWritten = "failed to load checkpoint: EOF";
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

/** Runs a fake Pulumi that fails until a shell command succeeds. Returns its final output and how often it ran. */
async function ask(works: string, message = isWritten) {
  const script = `#!/bin/sh
    echo run >> ${folder}/runs
    ${works} && echo "$@" && exit
    echo "error: ${message}" >&2
    exit 1`;
  writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
  const env = {
    ...process.env,
    PATH: `${folder}:${process.env["PATH"]!}`,
    PULUMI_BACKEND_URL: pathToFileURL(folder).href,
  };
  const output = await runPulumi(["config"], env).catch(String);
  const runs = readFileSync(join(folder, "runs"), "utf8").trim().split("\n").length;
  return { said: output.trim(), runs };
}

test("a state that another Pulumi is writing is read again", async () => {
  const isThird = `[ $(wc -l < ${folder}/runs) -gt 2 ]`;
  expect(await ask(isThird)).toEqual({ said: "config --non-interactive", runs: 3 });
});

test("a state is read again without the attributes that a killed Pulumi left empty", async () => {
  const states = join(folder, ".pulumi", "stacks", "serf");
  mkdirSync(states, { recursive: true });
  writeFileSync(join(states, "one.json.attrs"), "");
  writeFileSync(join(states, "two.json.attrs"), "{}");
  const isGone = `[ ! -e ${states}/one.json.attrs ]`;
  expect(await ask(isGone)).toEqual({ said: "config --non-interactive", runs: 6 });
  expect(readdirSync(states)).toEqual(["two.json.attrs"]);
});

test("a state that stays unreadable is an error, and any other error fails immediately", async () => {
  const broken = await ask("false");
  expect(broken.said).toContain(isWritten);
  expect(broken.runs).toBe(5);
  rmSync(join(folder, "runs"));
  const refused = await ask("false", "no stack named a found");
  expect(refused.said).toContain("no stack named a");
  expect(refused.runs).toBe(1);
});
