import { describe, expect, test, vi } from "vitest";
import { labelsOf } from "../../lib/naming/labels.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import {
  configurationsIn,
  type Declared,
  labelsIn,
  ofType,
  revealSecret,
  told,
  types,
} from "./support/mocks.ts";

import { deploy, joinersIn, names } from "./support/program.ts";

describe.each([{ preview: false }, { preview: true }])("the program, $preview", ({ preview }) => {
  test("declares one image, one network, a seed before three joiners, the host agent and the convergence check", async () => {
    const { declared } = await deploy({ preview });
    expect(names(declared, types.image)).toEqual(["image"]);
    expect(names(declared, types.network)).toEqual(["network"]);
    expect(ofType(declared, types.network)["network"]!.inputs).toMatchObject({
      name: "serf-test",
      driver: "bridge",
      ipamConfigs: [{ subnet: "172.30.0.0/24", gateway: "172.30.0.1", ipRange: "172.30.0.224/27" }],
    });
    const [first, ...others] = Object.keys(ofType(declared, types.container));
    expect([first, ...others.sort()]).toEqual(["seed", "joiner-1", "joiner-2", "joiner-3"]);
    expect(names(declared, types.command)).toEqual([
      "cleanup",
      "convergence",
      "departure",
      "host",
      "host-cleanup",
      "image-removal",
      "joiners",
      "packages",
      "resource-record",
      "secrets-gossip-key",
      "secrets-rpc-token",
      "storage",
    ]);
    expect(names(declared, types.volume)).toEqual(["lease", "storage-config", "storage-data"]);
  });

  test("declares as many joiners as configured; their names do not depend on the number", async () => {
    const five = await deploy({ preview, config: { joiners: "5" } });
    const two = await deploy({ preview, config: { joiners: "2" } });
    expect(joinersIn(five.declared)).toHaveLength(5);
    expect(joinersIn(two.declared)).toEqual(joinersIn(five.declared).slice(0, 2));
  });

  test("works without joiners, and leaves the host agent out when the host does not join", async () => {
    const config = { joiners: "0", hostAgent: "false" };
    const { declared, outputs } = await deploy({ preview, config });
    expect(joinersIn(declared)).toEqual([]);
    expect(names(declared, types.command)).not.toContain("host");
    expect(outputs).toMatchObject({ joiners: [], host: null });
  });

  test("refuses an invalid configuration before it declares anything", async () => {
    const declared: Declared[] = [];
    await expect(
      deploy({ preview, config: { joiners: "-1", convergenceTimeout: "0" } }, declared),
    ).rejects.toThrow(
      /2 errors:\n  - joiners must be .*, but is "-1"\n  - convergenceTimeout must be .*, but is "0"/,
    );
    expect(declared).toEqual([]);
  });

  test("refuses to put the passphrase into an app's image before it declares anything", async () => {
    const declared: Declared[] = [];
    vi.stubEnv("PULUMI_CONFIG_PASSPHRASE_FILE", "examples/web/serve");
    const groups = JSON.stringify({ web: { count: 1, app: { build: "examples/web" } } });
    await expect(deploy({ preview, config: { groups } }, declared)).rejects.toThrow(
      "groups.web.app.build reads examples/web, in which examples/web/serve holds or leads to this deployment's secrets",
    );
    expect(declared).toEqual([]);
  });
});

test.each([
  ["ip", "172.30.0.2"],
  ["dns", "serf-test-seed"],
  ["gateway", "172.30.0.1:7946"],
])("the joiners join by %s", async (join, address) => {
  const config = { join, joiners: "2", groups: '{"web":{"count":1}}' };
  const { declared } = await deploy({ config });
  const { groupConfigs } = configurationsIn(declared, "joiners");
  expect(groupConfigs).toMatchObject([
    { group: "joiner", tags: { role: "joiner" }, join: [address] },
    { group: "web", tags: { role: "web" }, join: [address] },
  ]);
  const groups = joinersIn(declared).map((joiner) => labelsIn(joiner)["serf.group"]);
  expect(groups).toEqual(["joiner", "joiner", "web"]);
  for (const [index, { inputs }] of joinersIn(declared).entries()) {
    const own = { name: "serf-test", ipv4Address: `172.30.0.${index + 3}` };
    expect(inputs["networksAdvanced"]).toEqual([own]);
    expect(inputs).not.toHaveProperty("ports");
    // It is not part of a container, or a changed address would replace all of them.
    expect(JSON.stringify(inputs)).not.toContain(address);
  }
});

test("a changed number of joiners rewrites only the roster, which takes no reload", async () => {
  const filesOf = async (joiners: string) => {
    const { declared } = await deploy({ config: { joiners } });
    const { roster, ...storage } = configurationsIn(declared, "storage");
    expect(roster!.members["serf-test-data"]).toMatch(
      new RegExp(`^seed joiner-1 .*joiner-${joiners}$`),
    );
    return [configurationsIn(declared, "joiners"), storage];
  };
  expect(await filesOf("5")).toEqual(await filesOf("2"));
});

test("the outputs are the documented ones", async () => {
  const { outputs } = await deploy({ config: { joiners: "2", gossipPort: "7979" } });
  expect(outputs).toEqual({
    image: "sha256:0123",
    network: "serf-test",
    seed: { name: "serf-test-seed", ip: "172.30.0.2", endpoint: "127.0.0.1:7979" },
    joiners: [
      { name: "serf-test-joiner-1", ip: "172.30.0.3" },
      { name: "serf-test-joiner-2", ip: "172.30.0.4" },
    ],
    host: { name: "serf-test-host", address: "172.30.0.1" },
    members: [{ name: "a", tags: { role: "seed" } }],
  });
});

test("a preview knows what does not depend on the engine", async () => {
  const { outputs } = await deploy({ preview: true });
  expect(outputs["seed"]).toEqual({
    name: "serf-test-seed",
    ip: "172.30.0.2",
    endpoint: "127.0.0.1:7946",
  });
  expect(outputs["members"]).toBeUndefined();
  expect(outputs["image"]).toBeUndefined();
});

test("the convergence check expects every member in the views of the seed, the last joiner and the host", async () => {
  const { declared } = await deploy({ config: { joiners: "2" } });
  const input = told(declared, "convergence") as unknown as {
    expected: { name: string }[];
    views: { name: string }[];
    revisions: string[];
  };
  expect(input.expected.map(({ name }) => name)).toEqual([
    "serf-test-seed",
    "serf-test-joiner-1",
    "serf-test-joiner-2",
    "serf-test-host",
  ]);
  expect(input.views.map(({ name }) => name)).toEqual([
    "serf-test-seed",
    "serf-test-joiner-2",
    "serf-test-host",
  ]);
  // Besides the containers: the generations of the host's process and of what all members share.
  expect(input.revisions).toEqual(["seed-id", "joiner-1-id", "joiner-2-id", "1", "1"]);
});

test("deleting one command makes all agents leave, and deleting the convergence check does not", async () => {
  const { declared } = await deploy();
  const { departure, convergence } = ofType(declared, types.command);
  expect(departure!.inputs["delete"]).toMatch(/configurations.ts dissolve$/);
  expect(departure!.inputs).not.toHaveProperty("create");
  expect(configurationsIn(declared, "departure")).toMatchObject({
    labels: { "serf.project": "serf", "serf.stack": "test" },
    volumes: { config: "serf-test-config" },
  });
  expect(convergence!.inputs).not.toHaveProperty("delete");
});

test.each(["true", "false"])(
  "with hostAgent %s that command can stop the host agent",
  async (hostAgent) => {
    const { declared } = await deploy({ config: { hostAgent } });
    expect(told(declared, "departure")).toMatchObject({
      retainData: false,
      host: { dir: ".serf/host/test", name: "serf-test-host", rpcToken: "{}" },
    });
  },
);

test("everything on the engine carries the identity of its state, which is the provider's ID", async () => {
  const { declared } = await deploy({ stack: "blue" });
  const state = "default-engine-id";
  const labels = { ...labelsOf("serf", "blue", state), "serf.generation": "1" };
  for (const type of [types.container, types.network, types.volume]) {
    for (const item of Object.values(ofType(declared, type))) {
      expect(labelsIn(item), item.name).toMatchObject(labels);
    }
  }
  const build = ofType(declared, types.image)["image"]!.inputs["build"] as { label: unknown };
  expect(build.label).toEqual(labels);
});

test("on a chosen engine, the docker client builds the image before the provider looks it up", async () => {
  vi.stubEnv("DOCKER_HOST", "tcp://engine.example:2376");
  const { declared } = await deploy();
  const image = ofType(declared, types.image)["image"]!.inputs;
  expect(told(declared, "image-build")).toMatchObject({
    image: image["name"],
    context: "docker",
    buildArgs: { SERF_VERSION: "0.11.0" },
    labels: { "serf.project": "serf", "serf.stack": "test", "serf.generation": "1" },
  });
  expect(image).not.toHaveProperty("build");
  expect(image["triggers"]).toEqual({ built: "1" });
});

test("the host agent is a container when the engine's socket leads to another host", async () => {
  const engine = new FakeEngine();
  engine.hostname = "elsewhere";
  const { declared } = await deploy({ config: { joiners: "0" }, engines: [engine] });
  expect(names(declared, types.container)).toEqual(["host", "seed"]);
});

test.each([
  [{}, ["127.0.0.1:7946", "172.30.0.2:7946"]],
  [{ hostAgentPort: "7950", gossipPort: "8000" }, ["127.0.0.1:8000", "172.30.0.2:7946"]],
  [{ hostAgentPort: "7950", join: "gateway" }, ["172.30.0.1:7950"]],
])("with %j the host's container joins %j", async (config, join) => {
  const { declared } = await deploy({ config: { ...config, hostAgentIn: "container" } });
  expect(configurationsIn(declared, "host-config").groupConfigs).toMatchObject([{ join }]);
});

test("the host agent has the configured port, and with join gateway it is the first, which joins itself", async () => {
  const config = { hostAgentPort: "7950", join: "gateway", joiners: "1" };
  const { declared } = await deploy({ config });
  const input = revealSecret(ofType(declared, types.command)["host"]!.inputs["stdin"]);
  const expected = { port: 7950, isFirst: true, join: "172.30.0.1:7950" };
  expect(JSON.parse(input as string)).toMatchObject(expected);
  const contained = await deploy({ config: { ...config, hostAgentIn: "container" } });
  const { command } = ofType(contained.declared, types.container)["host"]!.inputs;
  expect(command).toContain("-bind=172.30.0.1:7950");
});

describe("the provider gets the engine's address", () => {
  const provider = async () => {
    const { declared } = await deploy();
    return ofType(declared, types.provider)["default-engine"]!.inputs;
  };

  test("unless it would choose the same engine as the docker client", async () => {
    for (const name of ["DOCKER_HOST", "DOCKER_CERT_PATH", "DOCKER_CONTEXT", "DOCKER_TLS_VERIFY"])
      vi.stubEnv(name, undefined);
    vi.stubEnv("DOCKER_CONFIG", "/nonexistent");
    expect(await provider()).not.toHaveProperty("context");
    vi.stubEnv("DOCKER_HOST", "tcp://there:2375");
    expect(await provider()).not.toHaveProperty("context");
    vi.stubEnv("DOCKER_HOST", "tcp://there");
    expect(await provider()).toEqual({ host: "tcp://there:2375", certPath: "", context: "" });
  });

  test.each([
    // The provider would use TLS for any host.
    [{ DOCKER_HOST: "tcp://there:2375", DOCKER_CERT_PATH: "/certs" }, "tcp://there:2375", ""],
    [{ DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: "/certs" }, "tcp://localhost:2376", "/certs"],
    // For the provider a context takes precedence over the host.
    [{ DOCKER_HOST: "ssh://there", DOCKER_CONTEXT: "lab" }, "ssh://there", ""],
    [{ DOCKER_CONTEXT: "default" }, "unix:///var/run/docker.sock", ""],
  ])("%j", async (env, host, certPath) => {
    vi.stubEnv("DOCKER_HOST", undefined);
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    expect(await provider()).toEqual({ host, certPath, context: "" });
  });
});

test.each([
  ["joiners", (count: number) => ({ joiners: String(count) })],
  [
    "instances of an app",
    (count: number) => ({
      groups: JSON.stringify({ web: { count, app: { build: "examples/web", port: 8000 } } }),
      subnet: "172.30.0.0/16",
    }),
  ],
])(
  "the CPU time to declare %s grows linearly with their number",
  { timeout: 120_000 },
  async (_, configFor) => {
    const cpuTime = async (count: number) => {
      const start = process.threadCpuUsage();
      await deploy({ config: configFor(count) });
      return process.threadCpuUsage(start).user;
    };
    await cpuTime(10);
    // Linear growth would be a factor of at most 8, and quadratic growth up to 64.
    expect((await cpuTime(80)) / (await cpuTime(10))).toBeLessThan(16);
  },
);
