import { expect, test } from "vitest";
import { unboundContainers } from "../../../../../cli/drift/health.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const failed = "driver failed programming external connectivity on endpoint seed (3af5): ";

test.each([
  [
    "Error starting userland proxy: listen tcp4 10.8.0.2:25000: bind: cannot assign requested address",
    true,
  ],
  [
    "failed to bind host port for 10.8.0.2:25000:172.30.0.2:25000/tcp: cannot assign requested address",
    true,
  ],
  ["failed to bind host port 10.8.0.2:25000/tcp: cannot assign requested address", true],
  ["failed to bind host port 10.8.0.2:25000/tcp: address already in use", false],
])("Docker's error %j is about a missing address: %s", async (error, isMissing) => {
  const engine = new FakeEngine();
  engine.addContainer("seed", { state: "exited", error: failed + error });
  expect(await unboundContainers(await listContainers(engine, {}))).toEqual(
    isMissing ? [{ name: "seed", address: "10.8.0.2" }] : [],
  );
});
