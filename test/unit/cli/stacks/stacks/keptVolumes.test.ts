// `npm run stacks` says how to delete the volumes that it lists.
import { expect, test, vi } from "vitest";
import { readState, stacksThatAreUp } from "../../../../../cli/stack/state.ts";
import { readStacks } from "../../../../../cli/stacks/stacks.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { stateOf, types } from "../../../support/mocks.ts";

vi.mock(import("../../../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readState: vi.fn(),
  stacksThatAreUp: vi.fn(),
}));

test("the volume of a member whose container is gone is not listed as unused", async () => {
  const engine = new FakeEngine();
  const [declared, surplus] = ["serf-test-db-1-data", "serf-test-db-2-data"];
  engine.addContainer("serf-test-seed", { labels: { ...labels, "serf.role": "seed" } });
  for (const name of [declared, surplus]) engine.addVolume(name, labels);
  const volumes = [{ volumeName: declared, containerPath: "/data" }];
  const ofWorkload = [{ label: "serf.workload", value: "db:1" }];
  const resources = stateOf([[types.container, "db-1", { volumes, labels: ofWorkload }]]);
  vi.mocked(stacksThatAreUp).mockResolvedValue(["test"]);
  vi.mocked(readState).mockResolvedValue({ exists: true, resources });
  expect((await readStacks(engine, {})).kept).toMatchObject([{ name: surplus }]);
});
