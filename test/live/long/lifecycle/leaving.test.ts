import { chmodSync, mkdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { startTimeOf } from "../../../../lib/host/startTime.mjs";
import { docker } from "../../../support/docker.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import { remainsOf } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-leaving";
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });
const pulumi = new PlainPulumi(project, stack);

beforeAll(() => pulumi.select());

/** Brings the stack up, destroys it with plain Pulumi, and returns the exit codes of its members' containers. */
async function exitCodesWith(config: object): Promise<string[]> {
  project.configure(stack, { joiners: 1, ...config });
  await project.succeed("start", "--stack", stack);
  const agent = project.hostAgentPid(stack)!;
  const since = `--since=${Date.now() / 1000}`;
  await pulumi.succeed("destroy", "--yes", "--skip-preview");
  expect(startTimeOf(agent)).toBeUndefined();
  const filters = ["--filter=event=die", `--filter=label=serf.stack=${stack}`];
  const format = "--format={{.Actor.Attributes.exitCode}}";
  const events = await docker([
    "events",
    since,
    `--until=${Date.now() / 1000}`,
    ...filters,
    format,
  ]);
  return events.trim().split("\n");
}

test("a destroy that nobody would notice kills the members, and leaves nothing", async () => {
  expect(await exitCodesWith({})).toEqual(["137", "137"]);
  expect(await remainsOf(stack)).toEqual([]);
});

test("they leave if a handler waits for that", async () => {
  mkdirSync(project.path("handlers"));
  project.write("handlers/deregister", "#!/bin/sh\n");
  chmodSync(project.path("handlers/deregister"), 0o755);
  const handlers = { handlerFolder: "handlers", handlers: { deregister: "member-leave" } };
  expect(await exitCodesWith(handlers)).toEqual(["0", "0"]);
});

test("they leave if their data is retained", async () => {
  expect(await exitCodesWith({ retainData: true })).toEqual(["0", "0"]);
});
