import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-own-program";
const project = projectWith({ [stack]: { joiners: 1, hostAgent: false } }, { isUp: false });

test("a joiner that only index.ts adds is repaired like the others", async () => {
  const joiner = `serf-${stack}-joiner-2`;
  project.write("index.ts", project.read("index.ts").replace("settings.joiners", "2"));
  await project.succeed("start", "--stack", stack);
  const memory = await fieldOf(joiner, "HostConfig.Memory");
  const { [joiner]: edited, ...others } = await containersOf(stack);
  await docker(["update", "--memory=100m", joiner]);
  await project.succeed("start", "--stack", stack);
  expect(await fieldOf(joiner, "HostConfig.Memory")).toBe(memory);
  const after = await containersOf(stack);
  expect(after).toMatchObject(others);
  expect(after[joiner]).not.toBe(edited);
  await project.expectNoChange(stack);
});
