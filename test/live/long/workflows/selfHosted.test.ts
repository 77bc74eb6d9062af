import { beforeAll, expect, test } from "vitest";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { backend, byHand, expectDone, machine, passphrase, runFile, runs } from "./runs.ts";
import { type Change, crash, expectPage, siteOn, Team } from "./team.ts";

// A runner on the Docker host that keeps its home folder, and a stack that waits for a person. The tests run in order.

const stack = "e2e-runner";
const port = 18_625;
const settings = {
  variables: { ENGINE_RUNNER: "docker-host", PULUMI_BACKEND_URL: `file://${backend}` },
  secrets: { PULUMI_CONFIG_PASSPHRASE: passphrase },
  environments: {},
};
const team = new Team(stack, settings);

beforeAll(() => team.begin("tarball", { ...siteOn(port), deployOn: "approval" }));

/** @returns the summary of the merge's run. */
async function merge(change: Change): Promise<string> {
  const name = `others (${stack}) / plan`;
  expectDone(await team.merge(change), "reviewed", name);
  return machine.summary({ runId: runs, name });
}

async function approve(summary: string): Promise<void> {
  const [, named, plan] = /gh workflow run deploy.yml -f stack=(\S+) -f plan=(\d+)/.exec(summary)!;
  const trigger = await byHand({ stack: named!, plan: plan! });
  expectDone(await runFile("deploy.yml", trigger, settings), "by-hand / apply");
}

test("a merge deploys nothing until a person approves its plan", async () => {
  const summary = await merge(await team.propose({ "index.html": "first" }));
  expect(summary).toMatch(/\d members join/);
  expect(await remainsOf(stack)).toEqual([]);
  await approve(summary);
  await expectPage(port, "first");
  // The runner would kill a process after the job.
  expect(Object.keys(await containersOf(stack))).toContain(`serf-${stack}-host`);
});

let waiting: string;

test("whoever approves sees the repairs, also of a crash after the review", async () => {
  const change = await team.propose({ "index.html": "fixed" });
  expect(change.comment).not.toMatch(/not running|behind the base/);
  await crash(stack);
  waiting = await merge(change);
  expect(waiting).toMatch(/-worker-1 .*not running/);
});

test("a review says that the stack is behind main", async () => {
  const { comment } = await team.propose({ "index.html": "next" });
  expect(comment).toMatch(/behind the base branch.*has to be repeated/);
});

test("the approval deploys the fix", async () => {
  await approve(waiting);
  await expectPage(port, "fixed");
});
