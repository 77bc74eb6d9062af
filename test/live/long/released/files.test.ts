import { chmodSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersWith } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithWorkloads,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// Version 0.3.0 stored the content of `files` in plain text, and let only root run an app's file. The tests run in order.

const stack = "e2e-released-files";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const state = `.serf/state/.pulumi/stacks/serf/${stack}.json`;

const script = "#!/bin/sh\necho Zq7horse\n";
const encoded = Buffer.from(script).toString("base64");

const program = { build: "examples/web", port: 8000, stopTimeout: 1 };

/** Workloads got `files` after 0.3.0. A handler among them is also the input of a check. */
const api = {
  count: 1,
  workload: { ...program, files: { "/etc/serf/handlers/own": "./script" } },
  handlers: { own: "user:own" },
};

function declare(version: string, otherGroups: object = {}): void {
  project.write("script", script);
  chmodSync(project.path("script"), 0o755);
  const app = {
    ...program,
    files: { "/script": "./script" },
    entrypoint: ["env"],
    command: ["serve"],
    release: ["true"],
    environment: { VERSION: version },
  };
  const groups = { web: { count: 1, app }, ...otherGroups };
  project.configure(stack, { joiners: 0, hostAgent: false, groups });
}

const ofApp = async () => [
  ...(await containersWith(stack, { role: "app" })),
  ...(await containersWith(stack, { role: "release" }, "--all")),
];

async function startWithPlan(): Promise<void> {
  await project.succeed("preview", "--stack", stack, "--save-plan", "plan.json");
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  for (const file of ["plan.json", state])
    expect(project.read(file).includes(encoded), file).toBe(false);
  await project.expectNoChange(stack);
}

beforeAll(() => installReleasedTools(releasedWithWorkloads), installTimeout);

test("the upgrade encrypts the files, and the app's containers stay", async () => {
  await checkOutReleased(project, releasedWithWorkloads);
  declare("1");
  await project.succeed("start", "--stack", stack);
  expect(project.read(state).includes(encoded)).toBe(true);
  const before = await ofApp();
  expect(before).toHaveLength(2);
  updateWithImage(project);
  declare("1");
  await startWithPlan();
  expect(await ofApp()).toEqual(before);
});

test("the app's next version may run the file, and a workload's files are encrypted too", async () => {
  const runScript = async () => await docker(["exec", (await ofApp())[0]!, "/script"]);
  await expect(runScript()).rejects.toThrow();
  declare("2", { api });
  await startWithPlan();
  expect(await runScript()).toBe("Zq7horse\n");
});
