import { expect, test } from "vitest";
import { listContainers, listNetworks } from "../../../../lib/docker/inventory.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

test("containers and networks have the time of their creation, by the engine's clock", async () => {
  const engine = new FakeEngine();
  const container = { Id: "c", Names: ["/one"], State: "running", Labels: {}, Ports: null };
  const network = { Id: "n", Name: "two", Labels: null, IPAM: { Config: null } };
  engine.answers["GET /containers/json"] = () => [
    { ...container, Created: 1_764_331_200, NetworkSettings: { Networks: {} } },
  ];
  engine.answers["GET /networks"] = () => [
    { ...network, Created: "2025-11-28T12:00:00.123456789Z" },
  ];
  expect(await listContainers(engine, {})).toMatchObject([{ created: 1_764_331_200_000 }]);
  expect(await listNetworks(engine)).toMatchObject([{ created: 1_764_331_200_123 }]);
});
