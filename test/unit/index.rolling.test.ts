import { beforeEach, describe, expect, test, vi } from "vitest";
import { watch } from "../../lib/cluster/rollout/watch.ts";
import { labelsOf } from "../../lib/naming/labels.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { type Declared, ofType, stateOf, told, types } from "./support/mocks.ts";

import { addMember, deploy, names } from "./support/program.ts";

// Pulumi's mocks replace no container, so these tests say what the cluster looks like meanwhile.
vi.mock(import("../../lib/cluster/rollout/watch.ts"), { spy: true });

const readViews = vi.fn<ReturnType<typeof watch>>();

beforeEach(() => void vi.mocked(watch).mockReset().mockReturnValue(readViews.mockReset()));

describe("with maxUnavailable", () => {
  const config = { joiners: "2", maxUnavailable: "2", convergenceTimeout: "9" };
  const place = { labels: labelsOf("serf", "test", "default-engine-id"), timeout: 9 };
  test("each image is tried before anything is created from it, and new members do not wait", async () => {
    const groups = '{"web":{"count":1,"serfVersion":"0.10.4"}}';
    const { declared } = await deploy({ config: { ...config, groups } });
    const { declared: plain } = await deploy({ config: { joiners: "2", groups } });
    const added = new Set(names(declared, types.command)).difference(
      new Set(names(plain, types.command)),
    );
    const departures = ["joiner-1-departure", "joiner-2-departure", "web-1-departure"];
    expect([...added].sort()).toEqual(["image-trial", "image-web-trial", ...departures]);
    const images = ofType(declared, types.image);
    for (const name of ["image", "image-web"]) {
      const image = images[name]!.inputs["name"];
      const limits = { memory: 128, cpus: 1 };
      expect(told(declared, `${name}-trial`)).toEqual({ ...place, image, limits });
    }
    const steps = ["image-trial", "storage", "seed"];
    const order = declared
      .filter(({ type }) => [types.command, types.container].includes(type))
      .map(({ name }) => name);
    expect(order.filter((name) => steps.includes(name))).toEqual(steps);
    expect(readViews).not.toHaveBeenCalled();
  });

  /** The state and the engine of a cluster that is up. */
  function running() {
    const engine = new FakeEngine();
    const state = stateOf([
      addMember(engine, "seed", "seed", "172.30.0.2"),
      addMember(engine, "joiner", "joiner-1", "172.30.0.3"),
      addMember(engine, "joiner", "joiner-2", "172.30.0.4"),
      ["serf:cluster:Seed", "seed", { endpoint: "127.0.0.1:7946" }],
      ["serf:cluster:HostAgent", "host", { generation: "1" }],
    ]);
    return { state, engines: [engine] };
  }

  /** All members are alive, as far as the seed knows. */
  function letAllBeAlive(...silent: string[]): void {
    const names = ["seed", "joiner-1", "joiner-2", "host"].map((name) => `serf-test-${name}`);
    const seen = new Map(names.map((name) => [name, { status: "alive" as const }]));
    const views = [
      { viewer: "serf-test-seed", seen },
      ...silent.map((viewer) => ({ viewer, seen: undefined })),
    ];
    readViews.mockResolvedValue({
      present: names.map((name) => ({ name, isRunning: true })),
      views,
    });
  }

  test("running members wait for their permits, joiners before the seed, a few at a time", async () => {
    letAllBeAlive();
    const { declared } = await deploy({ config, ...running() });
    const containers = declared.filter(({ type }) => type === types.container);
    expect(containers.map(({ name }) => name)).toEqual(["joiner-1", "joiner-2", "seed"]);
    expect(containers.map(({ inputs }) => inputs["name"])).toEqual([
      "serf-test-joiner-1",
      "serf-test-joiner-2",
      "serf-test-seed",
    ]);
    const host = { dir: ".serf/host/test", port: 7946, view: { kind: "host", rpcPort: 7373 } };
    expect(vi.mocked(watch).mock.lastCall).toMatchObject([
      { labels: place.labels, engines: [{ name: undefined }], host },
    ]);
  });

  test("if too many members stay down, the program fails and the waiting ones are not touched", async () => {
    letAllBeAlive("serf-test-host");
    const declared: Declared[] = [];
    const strict = { ...config, maxUnavailable: "1", convergenceTimeout: "1" };
    await expect(deploy({ config: strict, ...running() }, declared)).rejects.toThrow(
      /host stays down, and maxUnavailable is 1.*joiner-1.*were not replaced/s,
    );
    expect(names(declared, types.container)).toEqual([]);
  });

  test.each([
    ["in a preview", { preview: true, config }],
    ["without maxUnavailable", { config: { joiners: "2" } }],
  ])("%s no member waits", async (_, mode) => {
    readViews.mockRejectedValue(new Error("nobody must look at the cluster"));
    const { declared } = await deploy({ ...mode, ...running() });
    const containers = Object.values(ofType(declared, types.container));
    expect(containers.map(({ name }) => name).sort()).toEqual(["joiner-1", "joiner-2", "seed"]);
    for (const { name, inputs } of containers) expect(inputs["name"]).toBe(`serf-test-${name}`);
    const { create } = ofType(declared, types.command)["host"]!.inputs;
    expect(create).toMatch(/hostAgent.ts start$/);
    expect(readViews).not.toHaveBeenCalled();
  });
});
