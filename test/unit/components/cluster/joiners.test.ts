import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { labels } from "../../support/cluster.ts";
import { configurationsIn, declare, labelsIn, ofType, types } from "../../support/mocks.ts";
import { ClusterNetwork } from "../../../../components/cluster/clusterNetwork.ts";
import { Joiners, type JoinersArgs } from "../../../../components/cluster/joiners.ts";
import type { MemberBase } from "../../../../components/cluster/memberBase.ts";
import { Seed } from "../../../../components/cluster/seed.ts";
import { Storage } from "../../../../components/cluster/storage.ts";
import { engineAt } from "../../../../lib/docker/engine.ts";
import { planSubnet } from "../../../../lib/docker/subnet.ts";
import { namesOf } from "../../../../lib/naming/names.ts";

// The components are built from plain arguments here, without settings, a state or a plan.

const image = "serf:mine";
const names = namesOf("serf", "test");
const subnet = planSubnet("10.5.0.0/24")!;

function declareBase(): MemberBase {
  const network = new ClusterNetwork("network", {
    networkName: names.network,
    subnet,
    labels,
    isOverlay: false,
    otherNetworks: [],
    generationOf: () => "1",
  });
  const storage = new Storage("storage", {
    names: names.volumes,
    image,
    labels,
    retainData: false,
    needed: [],
    secrets: { gossipKey: pulumi.output("key"), rpcToken: pulumi.output("token") },
    seedConfig: { group: "seed", tags: {}, eventHandlers: [], join: [] },
    volumeGeneration: () => "1",
    filesGeneration: () => "1",
  });
  const link = { providers: { docker: new docker.Provider("engine") } };
  const engine = engineAt({ host: "unix:///nowhere" }, "The test's engine");
  const engines = [{ ...engine, link, network, storage, gracefulLeave: storage }] as const;
  return { names, subnet, labels, engines, limits: { memory: 64, cpus: 1 }, profile: "lan" };
}

async function declareCluster(args: Pick<JoinersArgs, "count" | "groups">) {
  const reports = {
    seed: { networkDatas: [{ networkName: names.network, ipAddress: "10.5.0.99" }] },
  };
  const { declared } = await declare(
    () => {
      const base = declareBase();
      const seed = new Seed("seed", { image, base });
      new Joiners("joiners", { ...args, image, joinAddress: seed.ip, base });
    },
    { reports },
  );
  const containers = Object.values(ofType(declared, types.container)).map((container) => {
    const { name, image, networksAdvanced } = container.inputs;
    const [{ ipv4Address }] = networksAdvanced as [{ ipv4Address: string }];
    return [name, image, ipv4Address, labelsIn(container)["serf.role"]].join(" ");
  });
  const joins = configurationsIn(declared, "joiners").groupConfigs.map(({ group, join }) => [
    group,
    ...join,
  ]);
  return { containers: containers.sort(), joins };
}

test.each([0, 1, 5])(
  "a count of %i gives that many containers of the image, which join the seed",
  async (count) => {
    const { containers, joins } = await declareCluster({ count });
    expect(containers).toEqual([
      ...Array.from(
        { length: count },
        (_, index) => `serf-test-joiner-${index + 1} ${image} 10.5.0.${index + 3} joiner`,
      ),
      `serf-test-seed ${image} 10.5.0.2 seed`,
    ]);
    expect(joins).toEqual(count === 0 ? [] : [["joiner", "10.5.0.99"]]);
  },
);

test("a group has its own names and image, and joins the seed too", async () => {
  const { containers, joins } = await declareCluster({
    count: 1,
    groups: [{ name: "web", count: 2, image: "web:1" }],
  });
  expect(containers.filter((line) => line.includes("web"))).toEqual([
    "serf-test-web-1 web:1 10.5.0.4 joiner",
    "serf-test-web-2 web:1 10.5.0.5 joiner",
  ]);
  expect(joins).toEqual([
    ["joiner", "10.5.0.99"],
    ["web", "10.5.0.99"],
  ]);
});
