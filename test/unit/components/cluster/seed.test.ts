import * as pulumi from "@pulumi/pulumi";
import { describe, expect, test } from "vitest";
import { begun } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import {
  configurationsIn,
  type Declared,
  type Mode,
  ofType,
  revealSecret,
  stateOf,
  types,
} from "../../support/mocks.ts";
import { addMember, deploy, deployWatched } from "../../support/program.ts";

const config = { joiners: "1", groups: '{"web":{"count":1}}' };

/** A Docker that gives the seed this address and this port, whatever the program asks for. */
const reporting = (ipAddress: string, external = 7946): Mode["reports"] => ({
  seed: {
    networkDatas: [
      { networkName: "another", ipAddress: "10.1.1.1" },
      { networkName: "serf-test", ipAddress },
    ],
    ports: [{ internal: 7946, external, ip: "127.0.0.1", protocol: "tcp" }],
  },
});

const joinAddressesIn = (declared: readonly Declared[], command: string) =>
  configurationsIn(declared, command).groupConfigs.map(({ group, join }) => [group, ...join]);

test("the joiners' join address comes from the seed's output", async () => {
  const { declared, outputs } = await deploy({ config, reports: reporting("10.9.0.77") });
  expect(joinAddressesIn(declared, "joiners")).toEqual([
    ["joiner", "10.9.0.77"],
    ["web", "10.9.0.77"],
  ]);
  expect(outputs["seed"]).toMatchObject({ ip: "10.9.0.77" });
});

test("a changed address of the seed does not change the joiners' containers", async () => {
  const containersWith = async (address: string) => {
    const { declared } = await deploy({ config, reports: reporting(address) });
    return ofType(declared, types.container);
  };
  const containers = await containersWith("10.9.0.2");
  expect(Object.keys(containers).sort()).toEqual(["joiner-1", "seed", "web-1"]);
  expect(await containersWith("10.9.0.77")).toEqual(containers);
});

test("a stopped seed reports no address, and the joiners keep the one that it is going to get", async () => {
  const { declared } = await deploy({ config, reports: reporting("") });
  expect(joinAddressesIn(declared, "joiners")[0]).toEqual(["joiner", "172.30.0.2"]);
});

describe("the host agent joins the seed's endpoint", () => {
  const reports = reporting("172.30.0.2", 7999);

  test("as a process", async () => {
    const { declared } = await deploy({ config, reports });
    const input = revealSecret(ofType(declared, types.command)["host"]!.inputs["stdin"]);
    expect(JSON.parse(input as string)).toMatchObject({ join: "127.0.0.1:7999" });
  });

  test.each([
    ["ip", ["127.0.0.1:7999", "172.30.0.2:7946"]],
    ["dns", ["127.0.0.1:7999", "172.30.0.2:7946"]],
    ["gateway", ["172.30.0.1:7946"]],
  ])("in a container, unless it is the first member: %s", async (join, addresses) => {
    const { declared } = await deploy({ config: { join, hostAgentIn: "container" }, reports });
    expect(joinAddressesIn(declared, "host-config")).toEqual([["host", ...addresses]]);
  });
});

describe("the join address depends on the seed's container", () => {
  async function sourcesOfJoinAddress(mode: Mode): Promise<string[]> {
    let address: { allResources(): Promise<Set<{ __name: string }>> } | undefined;
    await deployWatched(({ type, props }) => {
      if (type === "serf:cluster:Joiners") address = pulumi.output(props["joinAddress"]) as never;
      return undefined;
    }, mode);
    return [...(await address!.allResources())].map(({ __name }) => __name);
  }

  test.each([
    { preview: false, config },
    { preview: true, config, state: begun },
    { preview: false, config: { join: "dns" } },
    { preview: false, config: { maxUnavailable: "1" } },
  ])("with $config in a preview: $preview", async (mode) => {
    expect(await sourcesOfJoinAddress(mode)).toEqual(["seed"]);
  });

  test.each([true, false])(
    "except when a rolling change replaces it last, also in a preview that reaches the engine: %s",
    async (isReachable) => {
      const engine = new FakeEngine();
      const seed = addMember(engine, "seed", "seed", "172.30.0.2");
      engine.isDown = !isReachable;
      const state = [...begun, ...stateOf([seed])];
      const mode = { preview: true, config: { maxUnavailable: "1" }, state, engines: [engine] };
      expect(await sourcesOfJoinAddress(mode)).toEqual([]);
      expect(await sourcesOfJoinAddress({ ...mode, config: {} })).toEqual(["seed"]);
    },
  );
});
