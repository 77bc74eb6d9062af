import { globSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-interrupted-stop";
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });

test.each(["npm stop", "Pulumi alone"])(
  "a stop keeps the state if %s is interrupted, and can be repeated",
  async (receiver) => {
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
