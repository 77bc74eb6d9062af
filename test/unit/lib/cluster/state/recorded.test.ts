import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
// First, so that the program's modules get its mocks.
import { declare, stateOf, types } from "../../../support/mocks.ts";
import { stackCluster } from "../../../../../components/runtime/cluster.ts";
import { readClusterState } from "../../../../../components/runtime/identity.ts";
import { recordedHaproxyFallback } from "../../../../../lib/apps/balancer/image.ts";
import { recordedApps } from "../../../../../lib/apps/recorded.ts";
import {
  readRecordedState,
  type RecordedState,
} from "../../../../../lib/cluster/state/recorded.ts";
import { readRecorded, recordedStacks } from "../../../../live/quick/released/recorded.ts";
import { urnOf } from "../../../support/urns.ts";

// Before what it replaces.

const labels = (generation: string) => [
  { label: "serf.project", value: "serf" },
  { label: "serf.stack", value: "test" },
  { label: "serf.generation", value: generation },
];

/** As Pulumi returns them, with further properties of the provider. */
const state = stateOf([
  ["pulumi:pulumi:Stack", "serf-test", { image: "sha256:1" }],
  [types.provider, "default-engine", { version: "5.2.0" }],
  [types.provider, "engine-a", { version: "5.2.0", host: "tcp://a:2375" }],
  [types.provider, "engine-b", { host: "tcp://b:2376", certPath: "/certs" }],
  [
    types.container,
    "seed",
    {
      id: "4f0c",
      name: "serf-test-seed",
      labels: [...labels("2"), { label: "serf.state", value: "own" }],
      networksAdvanced: [{ name: "serf-test", ipv4Address: "10.9.0.2", aliases: null }],
      networkDatas: [{ ipAddress: "10.9.0.2" }],
      ports: [{ internal: 7946, external: 32768, ip: "127.0.0.1", protocol: "tcp" }],
    },
  ],
  [
    types.container,
    "joiner-1",
    {
      name: "serf-test-joiner-1",
      labels: labels("1"),
      networksAdvanced: [{ name: "serf-test", ipv4Address: "10.9.0.7" }],
    },
  ],
  [
    types.container,
    "host",
    { name: "serf-test-host", labels: labels("3"), networkMode: "host", networksAdvanced: null },
  ],
  [
    types.network,
    "network",
    { name: "serf-test", labels: labels("4"), ipamConfigs: [{ subnet: "10.9.0.0/24" }] },
  ],
  [
    types.volume,
    "lease",
    {
      name: "serf-test-lease",
      labels: [
        ...labels("1"),
        { label: "serf.owner", value: "anna" },
        { label: "serf.backend", value: "s3://states" },
      ],
    },
  ],
  [types.volume, "storage-data", { name: "serf-test-data", labels: labels("5") }],
  [types.image, "image", { name: "serf-test:1", build: { label: { "serf.generation": "6" } } }],
  [types.image, "image-web", { name: "serf-test:2", triggers: { built: "7" }, build: null }],
  ["serf:cluster:Storage", "storage", { generation: "8" }],
  [
    "serf:cluster:HostAgent",
    "host",
    { memberName: "serf-test-host", rpcPort: 7373, generation: "9" },
  ],
  [types.command, "formation", { stdin: '{"generation":"11"}' }],
  ["serf:cluster:NeighbourTable", "neighbour-table", { generation: "10" }],
  ["command:local:Command", "joiner-1-departure", {}],
  ["serf:cluster:Seed", "seed", { endpoint: "127.0.0.1:32768" }],
  [
    "serf:cluster:Convergence",
    "convergence",
    { members: [{ name: "serf-test-seed", tags: { role: "seed", own: "tag" } }] },
  ],
  [
    "command:local:Command",
    "convergence",
    { stdin: JSON.stringify({ expected: [{ name: "serf-test-seed", tags: { role: "seed" } }] }) },
  ],
  ["serf:cluster:SerfImage", "image", { builder: "client", standInBuilder: "own/go:1" }],
  ["serf:cluster:SerfImage", "image-web", { builder: "client", standInBuilder: "own/go:1" }],
]);

test("a state has the generations and addresses of everything in a stack", () => {
  const members = ["seed", "joiner-1", "host"].map((name) => `serf-test-${name}`);
  expect(summaryOf(readRecordedState(state))).toEqual({
    // These resources have no inputs, as in a program. declared.test.ts covers that part.
    declared: expect.objectContaining({ containers: [], networks: [], volumes: [] }) as object,
    commands: new Set(["convergence", "formation", "joiner-1-departure"]),
    project: "serf",
    identity: "own",
    hasProvider: true,
    hasResources: true,
    hasServices: false,
    ids: new Set(["4f0c"]),
    backend: "s3://states",
    engineHost: { host: "unix:///var/run/docker.sock" },
    containers: new Map([
      ["serf-test-seed", "2"],
      ["serf-test-joiner-1", "1"],
      ["serf-test-host", "3"],
    ]),
    apps: new Map(),
    migrations: new Map(),
    serviceWaits: [],
    appArguments: new Map(),
    appImages: new Map(),
    releaseRecord: { checks: undefined, versions: [] },
    releasedContainers: new Map(),
    routes: { groups: [], routed: undefined, internal: [] },
    containerIds: new Map(
      members.map((name) => [name, name.endsWith("seed") ? "4f0c" : undefined]),
    ),
    memberNames: new Map(members.map((name) => [name, name])),
    specs: new Map(members.map((name) => [name, undefined])),
    networks: new Map([["serf-test", "4"]]),
    volumes: new Map([
      ["serf-test-lease", "1"],
      ["serf-test-data", "5"],
    ]),
    images: new Map([
      ["serf-test:1", "6"],
      ["serf-test:2", "7"],
    ]),
    addresses: new Map([
      ["serf-test-seed", "10.9.0.2"],
      ["serf-test-joiner-1", "10.9.0.7"],
    ]),
    stack: "test",
    allocation: { subnet: "10.9.0.0/24", gossipPort: 32768, rpcPort: 7373 },
    owner: "anna",
    tags: new Map([["serf-test-seed", { role: "seed" }]]),
    cluster: "8",
    hostProcess: "9",
    hostAgentIn: "process",
    neighbourTable: "10",
    engines: new Map(
      ["seed", "joiner-1", "host"].map((name) => [
        `serf-test-${name}`,
        { host: "unix:///var/run/docker.sock" },
      ]),
    ),
    engineHosts: [
      { name: "a", host: "tcp://a:2375" },
      { name: "b", host: "tcp://b:2376", certPath: "/certs" },
    ],
    pulledImages: [],
    convergence: { expected: [{ name: "serf-test-seed", tags: { role: "seed" } }] },
    formation: { generation: "11" },
    appServices: [],
    logins: new Map(),
    endpoint: "127.0.0.1:32768",
    builder: "client",
    fallbacks: { builderImage: "own/go:1", runtimeImage: undefined },
  });
});

test("only the commands that build an image count as builds, although other names end the same", () => {
  const built = { image: "serf-test:1", context: "docker", labels: { "serf.generation": "2" } };
  const commands = stateOf([
    [types.command, "image-build", { stdin: JSON.stringify(built) }],
    // The stack has an engine named `build`.
    [types.command, "departure-build", { stdin: '{"retainData":false}' }],
    [types.command, "proxy-check-build", { stdin: '{"image":"sha256:1","labels":{}}' }],
    // The user has added this one.
    [types.command, "docs-build", { stdin: "make html" }],
  ]);
  expect(readRecordedState(commands).images).toEqual(new Map([["serf-test:1", "2"]]));
});

test("a member on one of several engines has its name and address", () => {
  const on = (engine: string) => [...labels("1"), { label: "serf.engine", value: engine }];
  const container = (name: string, engine: string): [string, string, object] => [
    ...([types.container, name] as const),
    { name, labels: on(engine) },
  ];
  const { engines } = readRecordedState([
    ...state,
    ...stateOf([container("web-1", "b"), container("web-2", "forgotten")]),
  ]);
  expect(engines.get("web-1")).toEqual({ name: "b", host: "tcp://b:2376", certPath: "/certs" });
  expect(engines.get("web-2")).toEqual({ name: "forgotten" });
});

test("what a service uses belongs to the stack, also if the state has lost it", () => {
  const taskSpec = {
    networksAdvanceds: [{ id: "n1" }],
    containerSpec: { secrets: [{ secretId: "s1" }], configs: [{ configId: "c1" }] },
  };
  const service = { urn: "web", type: types.service, id: "w1", outputs: { taskSpec } };
  expect(readRecordedState([service]).ids).toEqual(new Set(["w1", "n1", "s1", "c1"]));
});

test("a state has resources once one is created, and as long as one is pending deletion", () => {
  const provider = {
    urn: urnOf(types.provider, "default-engine"),
    type: types.provider,
    id: "own",
  };
  expect(readRecordedState([provider])).toMatchObject({ hasResources: false, identity: "own" });
  expect(readRecordedState([provider, { urn: "b", type: types.command }]).hasResources).toBe(true);
  const previous = { type: types.container, outputs: { name: "x", labels: labels("1") } };
  const { hasResources, ids, containers } = readRecordedState([
    { ...previous, urn: "c", id: "1", delete: true },
  ]);
  expect({ hasResources, ids, containers }).toEqual({
    hasResources: true,
    ids: new Set(["1"]),
    containers: new Map(),
  });
});

test("of containers with the same address, the one that runs with it comes first", () => {
  const container = (name: string, more: object): [string, string, object] => [
    ...([types.container, name] as const),
    { name, networksAdvanced: [{ name: "n", ipv4Address: "10.9.0.3" }], ...more },
  ];
  const { addresses } = readRecordedState(
    stateOf([
      container("web-1", { networkDatas: [] }),
      container("web-2", {}),
      container("joiner-1", { networkDatas: [{ ipAddress: "10.9.0.3" }] }),
    ]),
  );
  expect([...addresses.keys()]).toEqual(["joiner-1", "web-1", "web-2"]);
});

test("the RPC port of a host agent in a container is in its environment, and a workload's is not it", () => {
  const container = (role: string, port: number) => ({
    name: role,
    envs: ["GOMAXPROCS=1", `SERF_RPC_ADDR=127.0.0.1:${port}`],
    labels: [{ label: "serf.role", value: role }],
  });
  const { allocation } = readRecordedState(
    stateOf([
      [types.container, "web-1", container("joiner", 7373)],
      [types.container, "host", container("host", 24007)],
    ]),
  );
  expect(allocation).toEqual({ subnet: undefined, gossipPort: undefined, rpcPort: 24007 });
});

test("the ports of a stack whose seed publishes none are in the ownership record", () => {
  const labelled = (label: string, value: string) => ({ name: "x", labels: [{ label, value }] });
  const lease = [types.volume, "lease", labelled("serf.ports", "23007,24007")] as const;
  const seed = [types.container, "seed", labelled("serf.role", "seed")] as const;
  expect(readRecordedState(stateOf([lease, seed])).allocation).toEqual({
    gossipPort: 23007,
    rpcPort: 24007,
  });
  // The first `up` may have failed because the port was taken.
  expect(readRecordedState(stateOf([lease])).allocation).toEqual({});
  const publishing = { ...seed[2], ports: [{ internal: 7946, external: 23007 }] };
  const { allocation } = readRecordedState(stateOf([lease, [types.container, "seed", publishing]]));
  expect(allocation).toEqual({ gossipPort: 23007 });
});

test.each([
  ["no labels", { name: "x" }, [["x", ""]]],
  ["labels of others", { name: "x", labels: [{ label: "a", value: "b" }] }, [["x", ""]]],
  ["no name", { labels: labels("1") }, []],
  ["a network without an address", { name: "x", networksAdvanced: [{ name: "n" }] }, [["x", ""]]],
  ["nothing", {}, []],
])("a container with %s has no generation, or is ignored", (_, outputs, expected) => {
  const { containers, addresses } = readRecordedState(stateOf([[types.container, "x", outputs]]));
  expect([...containers, ...addresses]).toEqual(expected);
});

test.each([false, true])(
  "a program reads its state through Pulumi, also with secrets in it; preview: %s",
  async (preview) => {
    const secret = stateOf([[types.command, "x", { stdout: pulumi.secret("token") }]]);
    let read: RecordedState | undefined;
    const all = [...state, ...secret];
    await declare(async () => (read = await readClusterState(stackCluster())), {
      preview,
      state: all,
    });
    const expected = summaryOf(readRecordedState(state));
    expect(summaryOf(read!)).toEqual({
      ...expected,
      commands: new Set([...expected.commands, "x"]),
    });
  },
);

test("a volume left by an earlier state does not determine the stack's owner", () => {
  const of = (state: string, more: object[] = []) => [
    ...labels("1"),
    { label: "serf.state", value: state },
    ...more,
  ];
  const volumes = [
    [types.volume, "db-1-data", { name: "serf-test-db-1-data", labels: of("earlier") }],
    [
      types.volume,
      "lease",
      { name: "serf-test-lease", labels: of("own", [{ label: "serf.owner", value: "anna" }]) },
    ],
  ] as const;
  const { identity, volumes: generations } = readRecordedState(stateOf([...volumes]));
  expect(identity).toBe("own");
  // Its labels are not compared with what is declared: they cannot change.
  expect([...generations.values()]).toEqual(["", "1"]);
  // An interrupted first `up` has brought nothing up yet.
  expect(readRecordedState(stateOf([volumes[0]]))).toMatchObject({
    stack: undefined,
    identity: undefined,
  });
});

test("any output may be missing, as for an imported resource, and reads the same if it is a secret", () => {
  const tried = new Set<string>();
  for (const stack of recordedStacks) {
    const { resources } = readRecorded(stack).deployment;
    const expected = summaryOf(readRecordedState(resources));
    for (const [index, { type, outputs = {} }] of resources.entries()) {
      for (const [key, value] of Object.entries(outputs)) {
        if (tried.has(`${type} ${key}`)) continue;
        tried.add(`${type} ${key}`);
        const readWith = (other: unknown) =>
          summaryOf(
            readRecordedState(
              resources.with(index, {
                ...resources[index]!,
                outputs: { ...outputs, [key]: other },
              }),
            ),
          );
        expect(() => readWith(null), key).not.toThrow();
        const signature = {
          "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
        };
        const secret = { ...signature, plaintext: JSON.stringify(value) };
        expect(readWith(secret), key).toEqual(expected);
      }
    }
  }
});

/** What the cluster and the apps read from a state, without the resources that they read it from. */
function summaryOf({ resources, ...cluster }: RecordedState) {
  return {
    ...cluster,
    ...recordedApps(resources),
    haproxyFallback: recordedHaproxyFallback(resources),
  };
}
