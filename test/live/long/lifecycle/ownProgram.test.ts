import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf, fieldOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-own-program";
const project = projectWith({ [stack]: { joiners: 1, hostAgent: false } }, { isUp: false });

test("index.ts adds outputs, and a joiner that only it adds is repaired like the others", async () => {
  const joiner = `serf-${stack}-joiner-2`;
  const program = project
    .read("index.ts")
    .replace("plan.settings.joiners", "2")
    .replace("outputs: {}", "outputs: { count }");
  project.write("index.ts", `${program}\nexport const team = "ops";\n`);
  await project.succeed("start", "--stack", stack);
  expect(await project.succeed("pulumi", "stack", "output", "--stack", stack)).toMatch(
    /count +2\n.*network +serf-e2e-own-program\n.*team +ops\n/s,
  );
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
