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

const [kill, terminate] = ["9", "15"];

beforeAll(() => pulumi.select());

/** Brings the stack up, destroys it with plain Pulumi, and returns the signals that its members' containers got. */
async function signalsWith(config: object): Promise<string[]> {
  project.configure(stack, { joiners: 1, ...config });
  await project.succeed("start", "--stack", stack);
  const agent = project.hostAgentPid(stack)!;
  const since = `--since=${Date.now() / 1000}`;
  await pulumi.succeed("destroy", "--yes", "--skip-preview");
  expect(startTimeOf(agent)).toBeUndefined();
  const filters = ["--filter=event=kill", `--filter=label=serf.stack=${stack}`];
  const format = "--format={{.Actor.Attributes.signal}}";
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
  expect(await signalsWith({})).toEqual([kill, kill]);
  expect(await remainsOf(stack)).toEqual([]);
});

test("they leave if a handler waits for that", async () => {
  mkdirSync(project.path("handlers"));
  project.write("handlers/deregister", "#!/bin/sh\n");
  chmodSync(project.path("handlers/deregister"), 0o755);
  const handlers = { handlerFolder: "handlers", handlers: { deregister: "member-leave" } };
  expect(await signalsWith(handlers)).toEqual([terminate, terminate]);
});

test("they leave if their data is retained", async () => {
  expect(await signalsWith({ retainData: true })).toEqual([terminate, terminate]);
});
