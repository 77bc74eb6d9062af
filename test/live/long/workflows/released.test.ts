import { rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { releasedWithResults } from "../../support/released.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { byHand, expectDone, host, origin, runFile } from "./runs.ts";
import { expectPage, siteOn, Team, withoutEnvironments } from "./team.ts";

// A repository has upgraded the package, and kept the workflows that `init --github` of version 0.6.0 wrote. The tests run in order.

const stack = "e2e-unedited";
const port = 18_627;
const settings = withoutEnvironments(stack);
const team = new Team(stack, settings);

/** The contents by file name, from that version's own code. */
async function releasedWorkflows(): Promise<Record<string, string>> {
  const folder = temporaryFolder();
  const archive = join(folder, "released.tar");
  await run("git", ["archive", `--output=${archive}`, releasedWithResults]);
  await run("tar", ["-xf", archive, "-C", folder]);
  const file = JSON.stringify(join(folder, "cli", "support", "workflows.ts"));
  const script = `console.log(JSON.stringify(require(${file}).workflowFiles()))`;
  return JSON.parse(await run(process.execPath, ["--eval", script])) as Record<string, string>;
}

beforeAll(async () => {
  await team.begin({ ...siteOn(port), dockerHost: host.address });
  rmSync(join(origin.folder, ".github"), { recursive: true });
  await origin.commit(await releasedWorkflows());
});

test("a pull request is reviewed, and deployed by its merge", async () => {
  const change = await team.propose({ "index.html": "first" });
  expectDone(await team.merge(change), "reviewed", `others (${stack}) / apply`);
  await expectPage(port, "first");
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
