import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { type Config, Project, removeRemains } from "./project.ts";

/**
 * A copy of the project whose stacks exist during the tests of one file or block. Each stack is removed before the
 * tests, to remove leftovers of a killed run, and again after them.
 *
 * @param stacks their configurations by name.
 * @param options whether they are brought up before the tests (the default); the timeout for each command in
 *   milliseconds.
 */
export function projectWith(
  stacks: Readonly<Record<string, Config>>,
  { isUp = true, timeout }: { readonly isUp?: boolean; readonly timeout?: number } = {},
): Project {
  const project = new Project(timeout);
  beforeAll(async () => {
    for (const [stack, config] of Object.entries(stacks)) {
      project.configure(stack, config);
      await removeRemains(stack);
      if (isUp) await project.succeed("start", "--stack", stack);
    }
  });
  afterAll(() => project.remove());
  return project;
}

/** A folder that exists during the tests of one file or block. */
export function temporaryFolder(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "serf-e2e-")));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
