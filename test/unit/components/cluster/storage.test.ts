import { expect, test, vi } from "vitest";
import { begun, labels } from "../../support/cluster.ts";
import {
  configurationsIn,
  labelsIn,
  ofType,
  revealSecret,
  stateOf,
  types,
} from "../../support/mocks.ts";
import { deploy } from "../../support/program.ts";

const volumes = { config: "serf-test-config", data: "serf-test-data" };

/** The volumes in the state, which the engine has lost. */
const lost = stateOf(
  [volumes.config, volumes.data].map((name, index) => [
    types.volume,
    name,
    { name, labels: [{ label: "serf.generation", value: String(index + 3) }] },
  ]),
);

test.each([false, true])("volumes and the seed's files, in a preview: %s", async (preview) => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:gossipKey"]');
  const gossipKey = Buffer.alloc(32).toString("base64");
  const { declared } = await deploy({
    preview,
    config: { gossipKey },
    state: [...begun, ...lost],
  });
  const { "storage-config": config, "storage-data": data } = ofType(declared, types.volume);
  expect([config, data].map((item) => item!.inputs["name"])).toEqual(Object.values(volumes));
  expect([config, data].map((item) => labelsIn(item!)["serf.generation"])).toEqual(["4", "5"]);
  const { inputs } = ofType(declared, types.command)["storage"]!;
  const secrets = JSON.parse(revealSecret(inputs["stdin"]) as string) as object;
  expect(secrets).toMatchObject({ gossipKey });
  expect(Object.keys(secrets)).toEqual(["gossipKey", "rpcToken"]);
  // In the environment, so that a preview shows what changes.
  const written = configurationsIn(declared, "storage");
  expect(written).toMatchObject({ part: "members", volumes, labels, generation: "1" });
  expect(written.image).toMatch(/^serf-test:/);
  expect(written.groupConfigs).toMatchObject([
    { group: "seed", tags: { role: "seed" }, join: ["172.30.0.2"] },
  ]);
});
