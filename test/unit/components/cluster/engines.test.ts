import type * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { labelsIn, ofType, stateOf, types } from "../../support/mocks.ts";
import { deploy, deployWatched, ownLabels } from "../../support/program.ts";

/** @param generation the generation of the ownership record on the engine, which is missing from the state. */
async function ownershipRecordOf(config: Record<string, string>, generation?: string) {
  vi.stubEnv("PULUMI_BACKEND_URL", "s3://states");
  const engine = new FakeEngine();
  const found = { ...ownLabels, ...(generation && { "serf.generation": generation }) };
  engine.addVolume("serf-test-lease", found);
  const { declared } = await deploy({ config: { owner: "anna", ...config }, engines: [engine] });
  const volume = ofType(declared, types.volume)["lease"]!;
  return { ...labelsIn(volume), name: volume.inputs["name"] };
}

const common = {
  ...labels,
  name: "serf-test-lease",
  "serf.state": "default-engine-id",
  "serf.owner": "anna",
  "serf.backend": "s3://states",
  "serf.ports": "7946,7373",
};

test("an ownership record is a volume whose labels hold the stack's owner, its ttl if any, and its ports", async () => {
  const lease = await ownershipRecordOf({ ttl: "8h" }, "2");
  expect(lease).toEqual({ ...common, "serf.ttl": "8h", "serf.generation": "2" });
  expect(await ownershipRecordOf({})).toEqual(common);
});

test.each([
  [[], ["serf:cluster:SerfImage"]],
  [
    [[types.network, "network", { name: "serf-test" }]],
    ["serf:cluster:SerfImage", "serf:cluster:Network"],
  ],
] as const)("with the state %j the configurations wait for %j", async (state, awaited) => {
  const found: Record<string, unknown> = {};
  const spy: pulumi.ResourceTransformation = ({ type, name, opts }) => {
    if (type === types.command) found[name] = opts.dependsOn;
    return undefined;
  };
  await deployWatched(spy, { state: stateOf(state) });
  const all = awaited.map((type) => expect.objectContaining({ __pulumiType: type }) as unknown);
  const storage = expect.objectContaining({ __name: "storage" }) as unknown;
  expect(found).toMatchObject({ storage: all, joiners: [...all, storage] });
});
