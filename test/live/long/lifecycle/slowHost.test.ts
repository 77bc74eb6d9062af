import { expect, test } from "vitest";
import { pause } from "../../../../lib/host/run.ts";
import { agentPid, containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-slow-host";
const project = projectWith({ [stack]: { joiners: 1, hostAgent: false } });

test("members that all answer late, as on an overloaded host, are not recreated", async () => {
  const before = await containersOf(stack);
  const agents = await Promise.all(Object.keys(before).map(agentPid));
  for (const pid of agents) process.kill(pid, "SIGSTOP");
  const up = project.succeed("start", "--stack", stack);
  // Longer than an agent gets while others answer, for each of them in turn.
  await pause(28_000);
  for (const pid of agents) process.kill(pid, "SIGCONT");
  expect(await up).not.toContain("will be recreated");
  expect(await containersOf(stack)).toEqual(before);
});
