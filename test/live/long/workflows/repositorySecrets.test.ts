import { rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { releasedWithResults } from "../../support/released.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { byHand, expectDone, host, origin, runFile } from "./runs.ts";
import { crash, expectPage, siteOn, Team, withoutEnvironments } from "./team.ts";

// The set-up that works on every plan: no environments, and a Docker host behind SSH. The tests run in order.

const stack = "e2e-repository-secrets";
const port = 18_624;
const settings = withoutEnvironments(stack);
const team = new Team(stack, settings);
const deployed = ["reviewed", `others (${stack}) / apply`];

beforeAll(() => team.begin("git", { ...siteOn(port), dockerHost: host.address }));

test("the first pull request is reviewed, and its merge creates the stack", async () => {
  const change = await team.propose({ "index.html": "first" });
  expect(change.comment).toMatch(/\d members join/);
  expectDone(await team.merge(change), ...deployed);
  await expectPage(port, "first");
});

test("the fix of a crash is reviewed with the repairs, and deployed by its merge", async () => {
  await crash(stack);
  const change = await team.propose({ "index.html": "fixed" });
  expect(change.comment).toMatch(/-worker-1 .*not running/);
  expect(change.comment).not.toContain("behind the base");
  expectDone(await team.merge(change), ...deployed);
  await expectPage(port, "fixed");
});

// The repository has upgraded the package, and kept its workflows.
describe("with the workflows that `init --github` of version 0.6.0 wrote", () => {
  const folder = temporaryFolder();

  /** The contents by file name, from that version's own code. */
  async function releasedWorkflows(): Promise<Record<string, string>> {
    const archive = join(folder, "released.tar");
    await run("git", ["archive", `--output=${archive}`, releasedWithResults]);
    await run("tar", ["-xf", archive, "-C", folder]);
    const file = JSON.stringify(join(folder, "cli", "support", "workflows.ts"));
    const script = `console.log(JSON.stringify(require(${file}).workflowFiles()))`;
    return JSON.parse(await run(process.execPath, ["--eval", script])) as Record<string, string>;
  }

  beforeAll(async () => {
    rmSync(join(origin.folder, ".github"), { recursive: true });
    await origin.commit(await releasedWorkflows());
  });

  test("a pull request is reviewed, and deployed by its merge", async () => {
    const change = await team.propose({ "index.html": "upgraded" });
    expectDone(await team.merge(change), ...deployed);
    await expectPage(port, "upgraded");
  });

  test("a manual run deploys a direct push", async () => {
    await origin.commit({ "index.html": "pushed" });
    const results = await runFile("deploy.yml", await byHand({ stack }), settings);
    expectDone(results, "by-hand / plan", "by-hand / apply");
    await expectPage(port, "pushed");
  });

  test("the nightly runs find no drift, and take down a review stack that was left", async () => {
    await team.leaveReviewStackOvernight(9103, "index.html");
  }, 1_200_000);
});
