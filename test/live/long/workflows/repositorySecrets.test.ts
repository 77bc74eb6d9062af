import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import { byHand, expectDone, host, machine, runFile, runs } from "./runs.ts";
import { crash, expectPage, siteOn, Team, withoutEnvironments } from "./team.ts";

// The set-up that works on every plan: no environments, and a Docker host behind SSH. The tests run in order.

const stack = "e2e-secrets";
const port = 18_624;
const settings = withoutEnvironments(stack);
const team = new Team(stack, settings);
const deployed = ["reviewed", `others (${stack}) / apply`];

beforeAll(() => team.begin({ ...siteOn(port), dockerHost: host.address }));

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

test("a manual run brings back a stack whose containers are all gone", async () => {
  await docker(["rm", "--force", ...(await containersWith(stack, {}))], 60_000);
  const results = await runFile("deploy.yml", await byHand({ stack }), settings);
  expectDone(results, "by-hand / plan", "by-hand / apply");
  expect(machine.summary({ runId: runs, name: "by-hand / plan" })).toMatch(/-seed .*not running/);
  await expectPage(port, "fixed");
});
