import { execFile } from "node:child_process";
import { chmodSync, globSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { startTimeOf } from "../../../../lib/host/startTime.mjs";
import { docker } from "../../../support/docker.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-leaving";
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });
const pulumi = new PlainPulumi(project, stack);

const [kill, terminate] = ["9", "15"];

beforeAll(() => pulumi.select());

/** Brings the stack up, destroys it with plain Pulumi, and returns the signals that its members' containers got. */
async function signalsWith(config: object, whenUp?: () => void): Promise<string[]> {
  project.configure(stack, { joiners: 1, ...config });
  await project.succeed("start", "--stack", stack);
  const agent = project.hostAgentPid(stack)!;
  whenUp?.();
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

test("they leave if a handler waits for that, and it runs for all who leave before its member", async () => {
  mkdirSync(project.path("handlers"));
  project.write("handlers/deregister", "#!/bin/sh\nsed 's/^/deregistered /' >&2\n");
  chmodSync(project.path("handlers/deregister"), 0o755);
  const groups = { registry: { count: 1, handlers: { deregister: "member-leave" } } };
  let log: Promise<{ stderr: string }> | undefined;
  const signals = await signalsWith({ handlerFolder: "handlers", groups, joiners: 3 }, () => {
    log = promisify(execFile)("docker", ["logs", "--follow", `serf-${stack}-registry-1`]);
  });
  expect(signals).toEqual(Array(5).fill(terminate));
  const { stderr } = await log!;
  for (const member of ["seed", "host", "joiner-1", "joiner-2", "joiner-3"]) {
    expect(stderr).toContain(`deregistered serf-${stack}-${member}`);
  }
});

test.each(["npm stop", "Pulumi alone"])(
  "a stop keeps the state if %s is interrupted, and can be repeated",
  async (receiver) => {
    project.configure(stack, { joiners: 1 });
    await project.succeed("start", "--stack", stack);
    const agent = project.hostAgentPid(stack)!;
    const { child, ended } = project.start("stop", "--stack", stack);
    for await (const line of createInterface(child.stdout!)) if (line.includes("deleting")) break;
    child.stdout!.resume();
    process.kill(receiver === "npm stop" ? child.pid! : pulumiPid(), "SIGINT");
    const { code, output } = await ended;
    expect(code, output).not.toBe(0);
    expect(output).not.toContain("and so is its state");
    expect(await project.succeed("stop", "--stack", stack)).toContain("and so is its state");
    expect(startTimeOf(agent)).toBeUndefined();
    expect(await remainsOf(stack)).toEqual([]);
  },
);

/** The process that holds the stack's lock. */
function pulumiPid(): number {
  const [lock] = globSync(project.path(".serf/state/.pulumi/locks/*/serf", stack, "*.json"));
  return (JSON.parse(readFileSync(lock!, "utf8")) as { pid: number }).pid;
}

test("without a state, the host's agent leaves while others can still hear it", async () => {
  project.configure(stack, { joiners: 1 });
  await project.succeed("start", "--stack", stack);
  const log = promisify(execFile)("docker", ["logs", "--follow", `serf-${stack}-seed`]);
  rmSync(project.path(".serf", "state"), { recursive: true });
  await project.succeed("stop", "--yes", "--stack", stack);
  const { stdout, stderr } = await log;
  expect(stdout + stderr).toContain(`EventMemberLeave: serf-${stack}-host`);
});

test("they leave if their data is retained", async () => {
  expect(await signalsWith({ retainData: true })).toEqual([terminate, terminate]);
});
