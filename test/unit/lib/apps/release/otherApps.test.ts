import { expect, test } from "vitest";
import { toBalancedInstance } from "../../../../../lib/apps/release/balancing.ts";
import type { Balancing, ReleaseInput } from "../../../../../lib/apps/release/input.ts";
import { balancingWithOthers } from "../../../../../lib/apps/release/otherApps.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

test("in a SerfCluster, another release gives an instance's server the name that its own gave it", async () => {
  const engine = new FakeEngine();
  const [id, member] = ["shop-web-1", "serf-test-shop-web-1"];
  const { id: container } = engine.addContainer("shop-web-1-app", {
    hostname: id,
    labels: { ...labels, "serf.role": "app", "serf.group": "web", "serf.member": member },
    addresses: { net: "10.9.0.7" },
    restartPolicy: "always",
  });
  const balancing = { apps: [{ group: "web" }] } as unknown as Balancing;
  const others = [{ group: "web", image: "web:1" }];
  const input: ReleaseInput = { labels, engines: [engine], apps: [], balancing, others };

  const byOther = await balancingWithOthers(input, await listContainers(engine, {}), undefined);

  const byOwn = await toBalancedInstance({ id, member, container, engine }, {}, undefined);
  expect(byOwn.id).toBe(id);
  expect(byOther!.apps[0]!.instances).toEqual([byOwn]);
});
