import { expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { projectWith } from "../../support/stack.ts";
import { scriptedGroup, ScriptedStack } from "./scripted.ts";

// A run counts as missed only minutes after it was due.

const stack = "e2e-missed-job";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const clock = `serf-${stack}-clock`;

async function deploy(schedule: string): Promise<void> {
  site.declare({ daily: scriptedGroup("true", { schedule }) });
  await site.start();
}

async function status(): Promise<Status> {
  return JSON.parse((await project.run("status", "--stack", stack, "--json")).output) as Status;
}

const job = async () => (await status()).jobs![0]!;

test("a missed run is reported, and can be triggered manually", async () => {
  // The first `up` builds the images, which may take until after the run.
  await deploy("@yearly");
  const soon = new Date(Date.now() + 150_000);
  await deploy(`${soon.getUTCMinutes()} ${soon.getUTCHours()} * * *`);
  await docker(["stop", clock]);
  expect((await status()).faults).toMatchObject([{ what: `container ${clock}` }]);
  await pause(soon.getTime() + 125_000 - Date.now());
  await site.start();
  const { output } = await project.run("status", "--stack", stack);
  expect(output).toMatch(/daily did not run at \d{4}-/);
  await project.succeed("shell", "--stack", stack, "clock", "run", "daily");
  await expect
    .poll(async () => (await job()).ended, { timeout: 200_000, interval: 2000 })
    .toBeDefined();
  expect((await job()).missed).toBeUndefined();
});
