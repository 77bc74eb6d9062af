import { afterAll, beforeAll, expect, test } from "vitest";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { Cloud } from "./cloud.ts";

// The deployments of GitHub jobs, with the real Pulumi CLI and a mock of Pulumi Cloud. The tests run in order.

const stack = "e2e-cloud-jobs";
const cloud = new Cloud();
const project = projectWith({ [stack]: { joiners: 0, hostAgent: false } }, { isUp: false });
const credentials = temporaryFolder();

beforeAll(async () => {
  project.variables = {
    ...(await cloud.start()),
    PULUMI_CREDENTIALS_PATH: credentials,
    GITHUB_REPOSITORY: "acme/site",
    SERF_CONCURRENCY_GROUP: `deploy-${stack}`,
  };
});
afterAll(() => cloud.stop());

function inRun(id: string): void {
  project.variables = { ...project.variables, GITHUB_RUN_ID: id };
}

test("a deployment waits while an individual account updates another stack", async () => {
  inRun("1");
  cloud.rejections = 1;
  expect(await project.succeed("start", "--stack", stack)).toContain("Waiting for that update");
});

test("the update that an earlier job has left in progress is cancelled", async () => {
  inRun("2");
  cloud.activeRun = "1";
  expect(await project.succeed("start", "--stack", stack)).toContain("Releasing the lock");
});

test("that of anybody else is not", async () => {
  inRun("3");
  cloud.activeRun = "77";
  expect(await project.refuse("start", "--stack", stack)).toContain("currently in progress");
});
