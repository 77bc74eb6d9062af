import { expect, test } from "vitest";
import { assignAddressesFromEnd } from "../../../../lib/cluster/plan/members.ts";
import { planSubnet } from "../../../../lib/docker/subnet.ts";
import { ofType, stateOf, told, types } from "../../support/mocks.ts";
import { deploy, engine } from "../../support/program.ts";

const configOf = (app: object = {}) => ({
  subnet: "172.30.0.0/24",
  groups: JSON.stringify({ api: { count: 1, app: { image: "api:1", port: 80, ...app } } }),
});

test("a group's name belongs to a proxy with a fixed address, which the release starts", async () => {
  const { declared } = await deploy({ config: configOf() });
  expect(ofType(declared, types.container)["api-proxy"]!.inputs).toMatchObject({
    networksAdvanced: [{ name: "serf-test", aliases: ["api"], ipv4Address: "172.30.0.223" }],
    start: false,
    readOnly: true,
  });
  expect(told(declared, "release")["apps"]).toMatchObject([
    { proxies: [{ container: "api-proxy-id" }] },
  ]);
});

test("instances that have the name themselves keep it until they are replaced anyway", async () => {
  const { inputs } = ofType((await deploy({ config: configOf() })).declared, types.container)[
    "api-1-app"
  ]!;
  const networksAdvanced = [{ name: "serf-test", aliases: ["serf-test-api-1.internal", "api"] }];
  const state = stateOf([[types.container, "api-1-app", { ...inputs, id: "1", networksAdvanced }]]);
  engine.isReachable = false;
  const containersFor = async (app: object) =>
    ofType(
      (await deploy({ config: configOf(app), state, preview: true })).declared,
      types.container,
    );
  expect(await containersFor({})).not.toHaveProperty("api-proxy");
  expect(await containersFor({ environment: { A: "1" } })).toHaveProperty("api-proxy");
  expect(await containersFor({ image: "api:2" })).toHaveProperty("api-proxy");
});

test("proxies keep their addresses, and take none of a member", () => {
  const subnet = planSubnet("172.30.0.0/28")!;
  const members = Array.from(
    { length: 8 },
    (_, index) => [`m${index}`, `172.30.0.${index + 3}`] as const,
  );
  const found = new Map([...members, ["b", "172.30.0.12"] as const]);
  expect(Object.fromEntries(assignAddressesFromEnd(["a", "b", "c", "d"], subnet, found))).toEqual({
    a: "172.30.0.13",
    b: "172.30.0.12",
    c: "172.30.0.11",
  });
});
