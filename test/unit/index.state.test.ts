import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { FakeEngine } from "./support/fakeEngine.ts";
import { configurationsIn, labelsIn, ofType, stateOf, told, types } from "./support/mocks.ts";

import { addMember, deploy, downEngine, generationsIn, names } from "./support/program.ts";

describe("a stack that is up", () => {
  // Its containers are gone from the engines of these tests.
  const member = (role: string, name: string, address: string) =>
    addMember(new FakeEngine(), role, name, address);
  const joiners = [
    // Joiners keep the addresses that they have.
    member("joiner", "joiner-1", "172.30.0.9"),
    member("joiner", "joiner-2", "172.30.0.4"),
  ];
  const list = (generation: string) => [{ label: "serf.generation", value: generation }];
  const owner = { label: "serf.owner", value: "anna" };
  const [type, name, seed] = member("seed", "seed", "172.30.0.2");
  const state = stateOf([
    [types.provider, "default-engine", {}],
    [type, name, { ...seed, ports: [{ internal: 7946, external: 32768 }] }],
    ...joiners,
    [types.network, "network", { name: "serf-test", labels: list("2") }],
    [types.volume, "lease", { name: "serf-test-lease", labels: [...list("1"), owner] }],
    [types.volume, "storage-config", { name: "serf-test-config", labels: list("3") }],
    [types.volume, "storage-data", { name: "serf-test-data", labels: list("5") }],
    ["serf:cluster:Storage", "storage", { generation: "6" }],
    ["serf:cluster:HostAgent", "host", { generation: "7" }],
    ["serf:cluster:Seed", "seed", { endpoint: "127.0.0.1:32768" }],
    [
      "serf:cluster:SerfImage",
      "image",
      { builder: "client", standInBuilder: "own/go:1", standInRuntime: "own/base:1" },
    ],
  ]);
  const config = { joiners: "2", gossipPort: "auto" };
  const asRecorded = {
    network: "2",
    lease: "1",
    "storage-config": "3",
    "storage-data": "5",
    seed: "4",
    "joiner-1": "4",
    "joiner-2": "4",
  };

  describe("in a preview without an engine", () => {
    beforeEach(() => {
      vi.stubEnv("SERF_BUILDER_IMAGE", "another/go:1");
    });

    test("is declared exactly as recorded, whatever this machine has, by a provider that contacts no engine", async () => {
      const { declared, outputs } = await deploy({
        preview: true,
        config,
        state,
        engines: [downEngine()],
      });
      expect(generationsIn(declared)).toEqual(asRecorded);
      expect(outputs["joiners"]).toEqual([
        { name: "serf-test-joiner-1", ip: "172.30.0.9" },
        { name: "serf-test-joiner-2", ip: "172.30.0.4" },
      ]);
      expect(outputs["seed"]).toMatchObject({ endpoint: "127.0.0.1:32768" });
      expect(told(declared, "image-build")).toMatchObject({
        buildArgs: { BUILDER_IMAGE: "own/go:1", RUNTIME_IMAGE: "own/base:1" },
      });
      const providers = ofType(declared, types.provider);
      expect(Object.keys(providers)).toEqual(["default-engine"]);
      expect(providers["default-engine"]!.inputs).toMatchObject({ host: "ssh://offline.invalid" });
    });

    test("shows what the configuration changes", async () => {
      const other = { ...config, joiners: "3" };
      const { declared } = await deploy({
        preview: true,
        config: other,
        state,
        engines: [downEngine()],
      });
      expect(generationsIn(declared)).toEqual({ ...asRecorded, "joiner-3": "1" });
    });
  });

  test("is created again completely when the engine has nothing of it, and built by the docker client as before", async () => {
    vi.stubEnv("DOCKER_HOST", undefined);
    const { declared } = await deploy({ config, state });
    expect(generationsIn(declared)).toEqual({
      network: "3",
      lease: "2",
      "storage-config": "4",
      "storage-data": "6",
      seed: "5",
      "joiner-1": "5",
      "joiner-2": "5",
    });
    expect(configurationsIn(declared, "joiners").generation).toBe("7");
    expect(names(declared, types.command)).toContain("image-build");
    const { host } = ofType(declared, types.provider)["default-engine"]!.inputs;
    expect(host).toBeUndefined();
  });

  test("keeps its owner, whoever runs the program, unless another is configured", async () => {
    vi.stubEnv("GITHUB_ACTOR", "berta");
    const ownerIn = async (configured: object) => {
      const { declared } = await deploy({ config: { ...config, ...configured }, state });
      return labelsIn(ofType(declared, types.volume)["lease"]!)["serf.owner"];
    };
    expect(await ownerIn({})).toBe("anna");
    expect(await ownerIn({ owner: "team" })).toBe("team");
  });

  test("has the same declaration for the same observed state", async () => {
    const [one, other] = [await deploy({ config, state }), await deploy({ config, state })];
    expect(other.declared).toEqual(one.declared);
  });
});

describe("a stack without a configuration", () => {
  const automatic = { subnet: "auto", gossipPort: "auto", rpcPort: "auto" };
  const places = ({ outputs }: Awaited<ReturnType<typeof deploy>>) => outputs["seed"];

  test("chooses by its name in a preview without an engine", async () => {
    expect(
      places(await deploy({ preview: true, config: automatic, engines: [downEngine()] })),
    ).toEqual({
      name: "serf-test-seed",
      ip: "10.83.129.2",
      endpoint: "127.0.0.1:23129",
    });
  });

  test("chooses what is free, in a preview as in an up", async () => {
    vi.stubEnv("XDG_CACHE_HOME", mkdtempSync(join(tmpdir(), "serf-cache-")));
    const engine = new FakeEngine();
    engine.addNetwork("other", { subnet: "10.83.129.0/24" });
    engine.addVolume("serf-other-lease", { "serf.ports": "23129,24129" });
    for (const preview of [true, false]) {
      const deployment = await deploy({ preview, config: automatic, engines: [engine] });
      expect(places(deployment)).toMatchObject({
        ip: "10.83.130.2",
        endpoint: "127.0.0.1:23130",
      });
      const lease = ofType(deployment.declared, types.volume)["lease"]!;
      expect(labelsIn(lease)["serf.ports"]).toBe("23130,24130");
    }
    rmSync(process.env["XDG_CACHE_HOME"]!, { recursive: true });
  });
});

test("an image that a refresh has dropped from the state is built again, not pulled", async () => {
  vi.stubEnv("DOCKER_HOST", "tcp://engine.example:2376");
  const { declared: first } = await deploy();
  const { stdin } = ofType(first, types.command)["image-build"]!.inputs;
  const { declared } = await deploy({
    state: stateOf([[types.command, "image-build", { stdin }]]),
  });
  expect(told(declared, "image-build")).toMatchObject({ labels: { "serf.generation": "2" } });
});
