// `status` does not take a member for broken that it cannot ask.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../../support/invoke.ts";
import "../../../../cli/status.ts";
import { pausesLabel, workloadLabel } from "../../../../lib/naming/labels.ts";
import { labels } from "../../support/cluster.ts";
import { joiner, resources, seed } from "../../support/deployed.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../support/fakeMembers.ts";

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  for (const { name, group, address } of [seed, joiner]) {
    const own = { ...labels, "serf.role": group, "serf.group": group };
    const container = engine.addContainer(name, {
      id: `${group}-id`,
      labels: group === "joiner" ? { ...own, [workloadLabel]: "db:1" } : own,
      addresses: { "serf-test": address },
    });
    runAgent(container, () => engine.containers.slice(0, 2).map(memberIn));
  }
});

afterEach(() => vi.restoreAllMocks());

async function printedStatus(): Promise<string> {
  const printed = vi.spyOn(console, "log").mockReturnValue();
  expect(await invoke("status", [], { engines: [engine], resources })).toBe(1);
  return printed.mock.calls.join("\n");
}

test("if no agent answers, nothing is said to have drifted", async () => {
  for (const container of engine.containers) delete container.serve;
  expect((await printedStatus()).split("\n\n")).toEqual([
    "Stack test does not answer.",
    expect.stringMatching(/state is unknown.*`docker stop serf-test-seed serf-test-joiner-1`/),
  ]);
});

test("a member that a backup is pausing is not asked, and the backup is named", async () => {
  const ask = vi.fn();
  Object.assign(engine.containers[1]!, { run: ask, serve: ask });
  engine.addContainer("helper", { labels: { [pausesLabel]: "joiner-id" } });
  const printed = await printedStatus();
  expect(printed).toContain("A backup has paused serf-test-joiner-1 until its copy is complete.");
  expect(printed).not.toMatch(/(container|member|workload of) serf-test-joiner-1/);
  expect(ask).not.toHaveBeenCalled();
});
