import { beforeAll, expect, test } from "vitest";
import { servedDuring } from "../../support/load.ts";
import { installReleasedTools, installTimeout, releasedWithApps } from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { appSite } from "./appSite.ts";
import { appsOf } from "./upgrade.ts";

// Two apps and a database deployed by the released version keep running with the current version. The tests run in
// order.

const stack = "e2e-released-apps";
const port = 18_135;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = appSite(project, stack, port);

/** Brings the stack up under load, expects no failed requests, and returns the responses. */
async function startUnderLoad(): Promise<string[]> {
  const start = () => project.succeed("start", "--stack", stack);
  const { failures, times } = await servedDuring(`http://127.0.0.1:${port}/`, 10_000, start);
  expect(failures).toEqual({});
  return [...times.keys()].sort();
}

beforeAll(() => installReleasedTools(releasedWithApps), installTimeout);

beforeAll(site.startAsReleased);

test("an `up` keeps the apps, and the site is back within seconds", async () => {
  const before = await appsOf(stack);
  const start = () => project.succeed("start", "--stack", stack);
  const { longestGap } = await servedDuring(`http://127.0.0.1:${port}/`, 10_000, start);
  expect(longestGap).toBeLessThan(10_000);
  expect(await appsOf(stack)).toEqual(before);
  expect(await startUnderLoad()).toEqual(["Hello from web-1", "Hello from web-2"]);
});

test("a stop also keeps the rows, which are in an anonymous volume", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  await project.succeed("start", "--stack", stack);
  expect(await site.rows()).toBe("first\n");
});

test("a change keeps the rows", async () => {
  site.configure("Hi");
  const answers = ["Hello from web-1", "Hello from web-2", "Hi from web-1", "Hi from web-2"];
  expect(await startUnderLoad()).toEqual(answers);
  expect(await site.rows()).toBe("first\n");
  const preview = await project.succeed("preview", "--stack", stack);
  expect(preview).toMatch(/Resources:\s+\d+ unchanged/);
});
