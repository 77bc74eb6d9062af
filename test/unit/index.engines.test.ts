import type * as pulumi from "@pulumi/pulumi";
import { describe, expect, test } from "vitest";
import { registryImageType } from "../../lib/naming/resourceTypes.ts";
import { type Declared, labelsIn, ofType, stateOf, told, types } from "./support/mocks.ts";
import { deploy, deployWatched, names } from "./support/program.ts";

const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
const config = {
  gossipPort: "auto",
  rpcPort: "auto",
  joiners: "3",
  engines: JSON.stringify(engines),
  registry: "registry.example:5000/serf",
};

const onEngines = (more: Record<string, string> = {}, preview = false) =>
  deploy({ preview, config: { ...config, ...more } });

describe.each([{ preview: false }, { preview: true }])("engines, $preview", ({ preview }) => {
  test("each member is a container on an engine, with its volumes there", async () => {
    const { declared } = await onEngines({}, preview);
    const containers = Object.values(ofType(declared, types.container));
    const places = containers.map((container) => {
      const { name, provider, inputs } = container;
      const volumes = inputs["volumes"] as readonly { readonly volumeName: string }[];
      const engine = labelsIn(container)["serf.engine"]!;
      expect(provider).toBe(`engine-${engine}`);
      expect(volumes.map(({ volumeName }) => volumeName)).toEqual([
        `serf-test-config-${engine}`,
        `serf-test-data-${engine}`,
      ]);
      return `${name} on ${engine}`;
    });
    expect(places.sort()).toEqual([
      ...["host-a on a", "host-b on b"],
      ...["joiner-1 on a", "joiner-2 on b", "joiner-3 on a", "seed on a"],
    ]);
    expect(names(declared, types.volume)).toEqual([
      ...["lease", "storage-a-config", "storage-a-data", "storage-b-config", "storage-b-data"],
    ]);
  });

  test("the network spans the engines, and no port is published", async () => {
    const { declared } = await onEngines({}, preview);
    expect(ofType(declared, types.network)["network"]!.inputs).toMatchObject({
      driver: "overlay",
      attachable: true,
    });
    for (const { inputs } of Object.values(ofType(declared, types.container))) {
      expect(inputs["ports"]).toBe(undefined);
    }
  });
});

test("each engine has a scheduler if containers are to be started after a power loss", async () => {
  const { declared } = await onEngines({ startAfterPowerLoss: "true" });
  const clocks = Object.values(ofType(declared, types.container)).filter(
    (item) => labelsIn(item)["serf.role"] === "clock",
  );
  expect(clocks.map(({ name, provider }) => [name, provider])).toEqual([
    ["clock-a", "engine-a"],
    ["clock-b", "engine-b"],
  ]);
  for (const { inputs } of clocks) {
    expect(inputs["envs"]).toContainEqual(
      expect.stringMatching(/^SERF_STRANDED=.*"serf\.stack=test".*"status":\["exited"\]/),
    );
  }
});

test("the agent of an engine's host waits for the joiners there", async () => {
  const { declared } = await onEngines();
  const order = Object.keys(ofType(declared, types.container));
  const places = ["joiner-1", "joiner-3", "host-a", "joiner-2", "host-b"].map((name) =>
    order.indexOf(name),
  );
  const [first, third, hostA, second, hostB] = places as [number, number, number, number, number];
  expect(Math.min(...places)).toBeGreaterThanOrEqual(0);
  expect(hostA).toBeGreaterThan(Math.max(first, third));
  expect(hostB).toBeGreaterThan(second);
});

test("the joiners' configurations are written on each engine", async () => {
  const { declared } = await onEngines();
  const commands = ofType(declared, types.command);
  for (const { name, host } of engines) {
    const { environment } = commands[`joiners-${name}`]!.inputs;
    expect(environment).toMatchObject({ DOCKER_HOST: host });
  }
});

test("the image is built on the first engine and pulled by the others", async () => {
  const { declared } = await onEngines();
  const images = ofType(declared, types.image);
  expect(Object.keys(images).sort()).toEqual(["image", "image-b"]);
  expect(images["image-b"]!.provider).toBe("engine-b");
  const pulled = images["image-b"]!.inputs["name"];
  expect(pulled).toMatch(/^registry\.example:5000\/serf:[0-9a-f]+$/);
  for (const { inputs } of Object.values(ofType(declared, types.container))) {
    expect(inputs["image"]).toBe(pulled);
  }
});

test("an engine that becomes the first keeps what it has pulled", async () => {
  const state = stateOf([
    [types.provider, "engine-a", { host: "ssh://a" }],
    [types.image, "image-a", {}],
  ]);
  const { declared } = await deploy({ config, state });
  const images = ofType(declared, types.image);
  expect(Object.keys(images).sort()).toEqual(["image", "image-a", "image-b"]);
  expect(images["image-a"]!.provider).toBe("engine-a");
});

describe("a pulled image keeps its resource, whose deletion would remove it from the engine", () => {
  const group = (image: string) => ({ count: 1, workload: { image } });
  const [cache, web] = [group("cache:1"), group("web:1")];
  /** The names of the pulled images, by resource. */
  const pulled = async (settings: Record<string, string>, before: Record<string, unknown> = {}) => {
    const state = stateOf(
      Object.entries(before).map(([resource, name]) => [types.image, resource, { name }] as const),
    );
    const { declared } = await deploy({ config: { ...config, ...settings }, state });
    const images = Object.values(ofType(declared, types.image));
    const onOthers = images.filter(({ provider }) => provider?.startsWith("engine-"));
    return Object.fromEntries(onOthers.map(({ name, inputs }) => [name, inputs["name"]]));
  };

  test("if another group is removed", async () => {
    const before = await pulled({ groups: JSON.stringify({ cache, web }) });
    const { "image-b-1": removed, ...others } = before;
    expect(removed).toContain("cache");
    expect(await pulled({ groups: JSON.stringify({ web }) }, before)).toEqual(others);
  });

  test("if another group is added", async () => {
    const before = await pulled({ groups: JSON.stringify({ web }) });
    const after = await pulled({ groups: JSON.stringify({ cache, web }) }, before);
    expect(after).toEqual({ ...before, "image-b-2": expect.stringContaining("cache") as unknown });
  });
});

test("a renamed engine is refused before any Docker object is declared", async () => {
  const state = stateOf([[types.provider, "engine-z", { host: engines[1]!.host }]]);
  const declared: Declared[] = [];
  await expect(deploy({ config, state }, declared)).rejects.toThrow(
    "engines has the name b for tcp://b.example:2375, but what the stack has there is named after z;",
  );
  expect(declared.filter(({ type }) => type !== types.provider)).toEqual([]);
});

test("the convergence check queries members on more than one engine", async () => {
  const { declared } = await onEngines();
  const { views, engines: asked, expected } = told(declared, "convergence");
  expect(views).toMatchObject([
    { name: "serf-test-seed", engine: { name: "a" } },
    { name: "serf-test-joiner-3", engine: { name: "a" } },
    { name: "serf-test-host-b", engine: { name: "b" } },
  ]);
  expect(asked).toEqual(engines);
  expect(expected).toHaveLength(6);
});

test("the outputs have the same form as on one engine", async () => {
  const { outputs } = await onEngines();
  expect(outputs).toMatchObject({
    seed: { name: "serf-test-seed", ip: "172.30.0.2", endpoint: "172.30.0.2:7946" },
    host: { name: "serf-test-host-a", address: "172.30.0.3" },
  });
  expect(outputs["joiners"]).toHaveLength(3);
});

test("the provider removes no image, since it fails on one that is still in use after a revert", async () => {
  const groups = {
    web: { count: 2, app: { build: "./examples/web", port: 8000 } },
    report: { count: 1, app: { image: "report:1", schedule: "@daily" } },
  };
  const { declared } = await onEngines({ groups: JSON.stringify(groups) });
  const images = Object.values(ofType(declared, types.image));
  expect(images.filter(({ inputs }) => !inputs["keepLocally"])).toEqual([]);

  const copies = images.filter(({ name }) => /^(group\.proxy|clock)-image-pulled-/.test(name));
  expect(copies).toHaveLength(3);
  for (const { name, provider } of copies) {
    const { host } = engines.find((engine) => provider === `engine-${engine.name}`)!;
    const removal = ofType(declared, types.command)[`${name}-removal`]!;
    expect(removal.inputs["environment"]).toMatchObject({ DOCKER_HOST: host });
    expect(told(declared, removal.name)["image"]).toMatch(/^registry\.example:5000\/serf:/);
  }
});

test("a new push deletes no container before its successor's image exists", async () => {
  const options: pulumi.CustomResourceOptions[] = [];
  const spy: pulumi.ResourceTransformation = ({ type, opts }) => {
    if (type === registryImageType) options.push(opts);
    return undefined;
  };
  await deployWatched(spy, { config });
  expect(options).toEqual([expect.objectContaining({ deleteBeforeReplace: false })]);
});
