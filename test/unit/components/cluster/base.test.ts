import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import type { Cluster } from "../../../../components/runtime/cluster.ts";
import { labelList } from "../../../../lib/naming/labels.ts";
import { pause } from "../../../../lib/system/run.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { type Declared, stateOf, types } from "../../support/mocks.ts";
import { addMember, deployProgram, names, ownLabels } from "../../support/program.ts";

const [name, subnet] = ["serf-test", "172.30.0.0/24"];

/** Deploys while Pulumi works on a resource of the user's. @returns the networks that it gets before that is done. */
async function networksBesideOwnResource(wanted: string) {
  const engine = new FakeEngine();
  engine.addNetwork(name, { labels: ownLabels, subnet });
  const network = { id: name, name, labels: labelList(ownLabels), ipamConfigs: [{ subnet }] };
  const state = stateOf([
    [types.provider, "default-engine", {}],
    [types.network, "network", network],
    addMember(engine, "seed", "seed", "172.30.0.2"),
  ]);
  const declared: Declared[] = [];
  const early = Promise.withResolvers<string[]>();
  const ownResource = async () => {
    await vi.waitFor(() => expect(names(declared, types.image)).not.toEqual([]), 20_000);
    await pause(1000);
    early.resolve(names(declared, types.network));
  };
  const declare = async (cluster: Cluster) => {
    const { watchResources } = await import("../../../../components/rollout/userResources.ts");
    const { default: stack } = await import("../../../support/program.ts");
    await pulumi.runtime.runInPulumiStack(() => Promise.resolve());
    void watchResources()!.tasks.run("own", ownResource);
    return await stack.declare(cluster);
  };
  const deployment = { config: { joiners: "0", subnet: wanted }, state, engines: [engine] };
  await deployProgram({ declare } as never, deployment, declared);
  expect(names(declared, types.network)).toEqual(["network"]);
  return await early.promise;
}

test("a new subnet waits for the user's resources", async () => {
  expect(await networksBesideOwnResource("172.30.1.0/24")).toEqual([]);
});

test("a network that stays does not wait for them", async () => {
  expect(await networksBesideOwnResource(subnet)).toEqual(["network"]);
});
