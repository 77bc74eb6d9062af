/** Runs the programs against a local server. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect } from "vitest";
import { temporaryFolder } from "../../support/temporaryFolder.ts";
import type { GitHub } from "./repository.ts";

/** Node.js's compile cache, which cuts startup time to a third. */
const cache = resolve("node_modules/.cache/check/programs");

/** The result of a program that has exited. */
export interface Ended {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The one-line error that a program printed instead of a result. */
export function complaint({ code, out, err }: Ended, expected = 1): string {
  expect([code, out]).toEqual([expected, ""]);
  expect(err).toMatch(/^.+\n$/);
  return err.trimEnd();
}

/**
 * Runs a program of the folder `github`.
 *
 * @param env in the place of the variables that GitHub Actions sets.
 */
export async function runScript(
  name: string,
  args: readonly string[],
  github: GitHub,
  env: Readonly<Record<string, string | undefined>> = {},
): Promise<Ended> {
  const actions = {
    GITHUB_TOKEN: github.token,
    GITHUB_REPOSITORY: github.name,
    GITHUB_API_URL: github.url,
  };
  const ended = await execute(name, args, { ...actions, ...env });
  if ((ended.out + ended.err).includes(github.token)) throw new Error("The token is printed.");
  return ended;
}

/** Runs a program in a folder with nothing but these variables. */
export function execute(
  name: string,
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  cwd = ".",
): Promise<Ended> {
  const { PATH } = process.env;
  return new Promise((done) => {
    execFile(
      process.execPath,
      [resolve("github", `${name}.ts`), ...args],
      { cwd, env: { PATH, NODE_COMPILE_CACHE: cache, ...env } },
      (error, out, err) => done({ code: error ? Number(error.code ?? -1) : 0, out, err }),
    );
  });
}

/** Writes a file that is removed after the test. */
export function written(name: string, text: string): string {
  const path = join(temporaryFolder(), name);
  writeFileSync(path, text);
  return path;
}
