import { expect, test } from "vitest";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { startSshHost } from "./sshHost.ts";

// A team replaces SSH with a runner on the Docker host, and deletes its key.

const host = await startSshHost();
const stack = "e2e-moved-plan";
const config = {
  joiners: 0,
  hostAgent: false,
  groups: { web: { count: 1, app: { build: "web", init: true } } },
};
const project = projectWith(
  { [stack]: { ...config, dockerHost: host.address } },
  { isUp: false, timeout: 580_000 },
);

test("a saved plan removes the previous image through the engine's new address", async () => {
  project.writeImage("web", ['CMD ["busybox", "sleep", "1d"]']);
  project.variables = { PATH: `${host.clientFolder}:${process.env["PATH"]!}` };
  await project.succeed("start", "--stack", stack);
  const seed = (await containersOf(stack))[`serf-${stack}-seed`];

  host.stop();
  project.variables = {};
  project.configure(stack, config);
  project.writeImage("web", ['CMD ["busybox", "sleep", "2d"]']);
  await project.succeed("preview", "--stack", stack, "--summary", "--save-plan", "plan.json");
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  expect((await containersOf(stack))[`serf-${stack}-seed`]).toBe(seed);
  await project.expectNoChange(stack);
});
