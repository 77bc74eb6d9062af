import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { assignAddressesFromEnd } from "../../../../lib/cluster/plan/members.ts";
import { planSubnet } from "../../../../lib/docker/subnet.ts";
import type { RecordedResource } from "../../../../lib/naming/resourceTypes.ts";
import { type Declared, labelsIn, ofType, stateOf, told, types } from "../../support/mocks.ts";
import { deploy, deployWatched, downEngine } from "../../support/program.ts";

const configOf = (app: object = {}) => ({
  subnet: "172.30.0.0/24",
  groups: JSON.stringify({ api: { count: 1, app: { image: "api:1", port: 80, ...app } } }),
});

test("a group's name belongs to a proxy with a fixed address", async () => {
  const { declared } = await deploy({ config: configOf() });
  expect(ofType(declared, types.container)["api-proxy"]!.inputs).toMatchObject({
    networksAdvanced: [
      { name: "serf-test", aliases: ["api", "proxies.api"], ipv4Address: "172.30.0.223" },
    ],
    destroyGraceSeconds: 10,
    readOnly: true,
  });
  expect(told(declared, "proxy-check")).toMatchObject({ image: "sha256:0123" });
  expect(told(declared, "release")["apps"]).toMatchObject([
    { proxies: [{ container: "api-proxy-id" }] },
  ]);
});

test("an alias has a proxy of its own, and changes no other", async () => {
  const proxiesOf = async (aliases: readonly string[]) => {
    const { declared } = await deploy({ config: configOf({ aliases, ports: ["2222:22"] }) });
    return { containers: ofType(declared, types.container), release: told(declared, "release") };
  };
  const [before, after] = [await proxiesOf([]), await proxiesOf(["my_api"])];
  expect(after.containers["api-proxy"]!.inputs["networksAdvanced"]).toEqual(
    before.containers["api-proxy"]!.inputs["networksAdvanced"],
  );
  const { inputs } = after.containers["my_api-proxy"]!;
  expect(inputs).toMatchObject({
    command: ["serve", "api", "my_api"],
    networksAdvanced: [{ aliases: ["my_api", "proxies.api"], ipv4Address: "172.30.0.222" }],
  });
  expect(inputs).not.toHaveProperty("ports");
  expect(after.release["apps"]).toMatchObject([
    { proxies: [{ container: "api-proxy-id" }, { container: "my_api-proxy-id", alias: "my_api" }] },
  ]);
});

test("instances that have the name themselves keep it until they are replaced anyway", async () => {
  const { inputs } = ofType((await deploy({ config: configOf() })).declared, types.container)[
    "api-1-app"
  ]!;
  const networksAdvanced = [{ name: "serf-test", aliases: ["serf-test-api-1.internal", "api"] }];
  const state = stateOf([[types.container, "api-1-app", { ...inputs, id: "1", networksAdvanced }]]);
  const containersFor = async (app: object) =>
    ofType(
      (await deploy({ config: configOf(app), state, preview: true, engines: [downEngine()] }))
        .declared,
      types.container,
    );
  expect(await containersFor({})).not.toHaveProperty("api-proxy");
  expect(await containersFor({ environment: { A: "1" } })).toHaveProperty("api-proxy");
  expect(await containersFor({ image: "api:2" })).toHaveProperty("api-proxy");
  expect(await containersFor({ aliases: ["my_api"] })).toHaveProperty("api-proxy");
});

test.each([
  [{}, { aliases: ["my_api"] }],
  [{}, { ports: ["2222:22"] }],
  [{ ports: ["2222:22"] }, {}],
])("instances behind a proxy keep their spec from %j to %j", async (before, after) => {
  const instanceOf = async (app: object, state: RecordedResource[] = []) =>
    ofType(
      (
        await deploy({
          config: configOf(app),
          ...(state.length > 0 && { state, preview: true, engines: [downEngine()] }),
        })
      ).declared,
      types.container,
    )["api-1-app"]!;
  const first = await instanceOf(before);
  const state = stateOf([[types.container, "api-1-app", { ...first.inputs, id: "1" }]]);
  const specOf = (instance: Declared) => labelsIn(instance)["serf.spec"];
  expect(specOf(await instanceOf(after, state))).toBe(specOf(first));
  expect(specOf(await instanceOf({ ...after, user: "1" }, state))).not.toBe(specOf(first));
});

test.each([
  ["1", 1],
  ["2", 2],
  ["9", 5],
  ["all", 5],
])(
  "with maxUnavailable %s, %i of five proxies are replaced at once",
  async (maxUnavailable, most) => {
    const declared = new Map<unknown, unknown>();
    const spy: pulumi.ResourceTransformation = ({ type, name, resource, opts }) => {
      if (type === types.container && name.endsWith("-proxy"))
        declared.set(resource, opts.dependsOn);
      return undefined;
    };
    const group = { count: 1, app: { image: "api:1", port: 80 } };
    const groups = JSON.stringify({ a: group, b: group, c: group, d: group, e: group });
    await deployWatched(spy, { config: { groups, maxUnavailable } });
    expect(declared.size).toBe(5);
    // Chains that do not branch: however long each replacement takes, each chain has one under way.
    const awaited = await new Promise<unknown[][]>((resolve) => {
      pulumi.output([...declared.values()] as unknown[][]).apply(resolve);
    });
    const previous = awaited.map((resources) => resources.filter((other) => declared.has(other)));
    expect(previous.filter(({ length }) => length === 0)).toHaveLength(most);
    expect(new Set(previous.flat()).size).toBe(5 - most);
  },
);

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
