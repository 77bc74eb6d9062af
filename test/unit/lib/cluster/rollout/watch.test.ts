import { expect, test } from "vitest";
import { watch } from "../../../../../lib/cluster/rollout/watch.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";

test("a rolling change sees the members of all engines, and asks each one on its own engine", async () => {
  const engines = [new FakeEngine("a"), new FakeEngine("b")] as const;
  const members = ["seed", "joiner"].map((role, index) =>
    engines[index]!.addContainer(role, {
      labels: { ...labels, "serf.role": role },
      addresses: { net: `10.9.0.${index + 2}` },
    }),
  );
  for (const member of members) runAgent(member, () => members.map(memberIn));
  const seed = { name: "seed", address: "10.9.0.2" };
  const found = await watch({ labels, engines, seed })(["seed", "joiner"]);
  expect(found.present).toMatchObject([seed, { name: "joiner", isRunning: true }]);
  expect(found.views.map(({ viewer, seen }) => [viewer, seen?.size])).toEqual([
    ["seed", 2],
    ["joiner", 2],
  ]);
});
