import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { temporaryFolder } from "../support/temporaryFolder.ts";

/** Runs the command with an empty cache, and returns also what it has installed there. */
function setup(...args: string[]) {
  const cache = temporaryFolder();
  const env = { ...process.env, XDG_CACHE_HOME: cache };
  const ended = spawnSync(process.execPath, ["cli/setup.ts", ...args], { env, encoding: "utf8" });
  return { ...ended, installed: readdirSync(cache) };
}

test("--help lists the options, and installs nothing", () => {
  const { status, stdout, installed } = setup("--help");
  expect(stdout).toMatch(/^Usage: npm run setup -- \[OPTIONS\]\n/);
  expect(stdout.match(/^ {2}--\S+/gm)).toEqual(["  --no-engine", "  --env", "  --help"]);
  expect({ status, installed }).toEqual({ status: 0, installed: [] });
});

test("an unknown option is named with the accepted ones, and nothing is installed", () => {
  const { status, stderr, installed } = setup("--engine");
  expect(stderr).toContain("'--engine'. The command accepts --no-engine, --env, --help.");
  expect({ status, installed }).toEqual({ status: 1, installed: [] });
});
