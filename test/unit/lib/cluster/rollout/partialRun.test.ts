// preStop.test.ts has the other refusals of a partial run.
import { expect, test } from "vitest";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { planAgents } from "../../../../../lib/cluster/plan/agents.ts";
import { checkPartialRun } from "../../../../../lib/cluster/rollout/partialRun.ts";
import { planGraph } from "../../../../../lib/cluster/rollout/plan.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { labelList } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { containerType } from "../../../../../lib/naming/resourceTypes.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { stateOf } from "../../../support/mocks.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

/** Checks a partial run in which the new member web-1 publishes a port, while old-1 has the port 8080. */
function checkWith(port: number): void {
  const workload = { image: "web:1", ports: [`${port}:80`] };
  const groups = JSON.stringify({ old: { count: 1 }, web: { count: 1, workload } });
  const settings = parseSettings({ groups, hostAgent: "false" }, place);
  const name = "serf-test-old-1";
  const labels = { "serf.generation": "1" };
  const outputs = { name, labels: labelList(labels), ports: [{ external: 8080, protocol: "tcp" }] };
  const recorded = readRecordedState(stateOf([[containerType, "old-1", outputs]]));
  const containers = [
    { id: name, name, isRunning: true, labels, published: [], engine: onlyEngine },
  ];
  const generations = new Generations(recorded, { inventory: { ...emptyInventory, containers } });
  const planned = planInput(settings, namesOf("serf", "test"));
  const input = { ...planned, recorded, generations, agents: planAgents(planned, recorded) };
  const members = [input.agents.seed, ...input.agents.joiners];
  checkPartialRun(input, planGraph(input, members), members);
}

test("a partial run is refused if a member takes the host port of another", () => {
  expect(() => checkWith(8080)).toThrow(
    "could stop serf-test-old-1 to give its host port to serf-test-web-1, and start neither",
  );
  expect(() => checkWith(8081)).not.toThrow();
});
