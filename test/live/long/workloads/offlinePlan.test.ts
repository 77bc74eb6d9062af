// A pull request's job may reach no engine, and its plan is applied after the merge. The tests run in order.
import { beforeAll, expect, test } from "vitest";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { startSshHost } from "../workflows/sshHost.ts";

const stack = "e2e-offline-plan";
const project = projectWith({ [stack]: {} }, { isUp: false });
// Only the plan for a named engine can be saved offline.
const host = await startSshHost();
project.variables = { PATH: `${host.clientFolder}:${process.env["PATH"]!}` };
const command = (name: string, ...args: string[]) =>
  project.succeed(name, "--stack", stack, ...args);

async function configure(joiners: number, count: number): Promise<void> {
  const program = { image: await busyboxImage(), command: "sleep 100000", stopTimeout: 1 };
  const workload = { ...program, minUptime: 0, volumes: { data: "/data" } };
  project.configure(stack, {
    dockerHost: host.address,
    joiners,
    hostAgent: false,
    groups: { db: { count, workload } },
  });
}

async function saveAndApply(): Promise<string[]> {
  await command("preview", "--offline", "--save-plan", "plan.json");
  await command("start", "--plan", "plan.json");
  return Object.keys(await containersOf(stack))
    .map((name) => name.replace(`serf-${stack}-`, ""))
    .sort();
}

beforeAll(async () => {
  await configure(0, 2);
  await command("start");
});

test("an offline plan adds a joiner beside a workload with data", async () => {
  await configure(1, 2);
  expect(await saveAndApply()).toEqual(["db-1", "db-2", "joiner-1", "seed"]);
});

test("an offline plan removes a member with data", async () => {
  await configure(1, 1);
  expect(await saveAndApply()).toEqual(["db-1", "joiner-1", "seed"]);
  await project.expectNoChange(stack);
});
