import { describe, expect, test, vi } from "vitest";
import { labelsOf } from "../../lib/naming/labels.ts";
import { type Declared, ofType, stateOf, told, types } from "./support/mocks.ts";

import { deploy, engine, member, names, nothing, watch } from "./support/program.ts";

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
    expect(watch).not.toHaveBeenCalled();
  });

  const members = [
    member("seed", "seed", "172.30.0.2"),
    member("joiner", "joiner-1", "172.30.0.3"),
    member("joiner", "joiner-2", "172.30.0.4"),
  ];
  const look = {
    inventory: { ...nothing.inventory, containers: members.map(({ found }) => found) },
  };
  const endpoint = { endpoint: "127.0.0.1:7946" };
  const running = {
    look,
    state: stateOf([
      ...members.map(({ recorded }) => recorded),
      ["serf:cluster:Seed", "seed", endpoint],
    ]),
  };

  /** All members always see all others alive. */
  function letAllBeAlive(): void {
    const names = ["seed", "joiner-1", "joiner-2", "host"].map((name) => `serf-test-${name}`);
    const seen = new Map(names.map((name) => [name, { status: "alive" as const }]));
    vi.mocked(watch).mockImplementation(async (_, __, decide) => {
      const present = names.map((name) => ({ name, address: "", isRunning: true }));
      return await decide({ present, views: [{ viewer: "serf-test-seed", seen }] });
    });
  }

  test("running members wait for their rollout slot, joiners before the seed, a few at a time", async () => {
    engine.look = running.look;
    letAllBeAlive();
    const { state } = running;
    const { declared } = await deploy({ config, state });
    const containers = declared.filter(({ type }) => type === types.container);
    expect(containers.map(({ name }) => name)).toEqual(["joiner-1", "joiner-2", "seed"]);
    expect(containers.map(({ inputs }) => inputs["name"])).toEqual([
      "serf-test-joiner-1",
      "serf-test-joiner-2",
      "serf-test-seed",
    ]);
    const steps = vi.mocked(watch).mock.calls.filter(([, also]) => also.length > 0);
    expect(steps.map(([, also]) => also)).toEqual([
      // New, since its process does not run, so it comes before all that are replaced.
      ["serf-test-host"],
      ["serf-test-joiner-1", "serf-test-joiner-2"],
      ["serf-test-seed"],
    ]);
    const host = { dir: ".serf/host/test", port: 7946, view: { kind: "host", rpcPort: 7373 } };
    for (const [told] of vi.mocked(watch).mock.calls) {
      expect(told).toMatchObject({
        ...place,
        maxUnavailable: 2,
        engines: [{ name: undefined }],
        serial: [],
        host,
      });
    }
  });

  test("if too many members stay down, the program fails and the waiting ones are not touched", async () => {
    engine.look = running.look;
    letAllBeAlive();
    const alive = vi.mocked(watch).getMockImplementation()!;
    vi.mocked(watch).mockImplementation(async (rolling, also, decide) =>
      also.length > 0
        ? await alive(rolling, also, decide)
        : await decide({
            present: ["seed", "joiner-1", "joiner-2"].map((name) => ({
              name: `serf-test-${name}`,
              address: "",
              isRunning: true,
            })),
            views: ["seed", "joiner-1"].map((name) => ({
              viewer: `serf-test-${name}`,
              seen: undefined,
            })),
          }),
    );
    const declared: Declared[] = [];
    await expect(deploy({ config, state: running.state }, declared)).rejects.toThrow(
      /joiner-1.*were not replaced: .*maxUnavailable is 2/,
    );
    expect(names(declared, types.container)).toEqual([]);
  });

  test.each([
    ["in a preview", { preview: true, config }],
    ["without maxUnavailable", { config: { joiners: "2" } }],
  ])("%s no member waits", async (_, mode) => {
    engine.look = running.look;
    vi.mocked(watch).mockRejectedValue(new Error("nobody must look at the cluster"));
    const { declared } = await deploy({ ...mode, state: running.state });
    const containers = Object.values(ofType(declared, types.container));
    expect(containers.map(({ name }) => name).sort()).toEqual(["joiner-1", "joiner-2", "seed"]);
    for (const { name, inputs } of containers) expect(inputs["name"]).toBe(`serf-test-${name}`);
    const { create } = ofType(declared, types.command)["host"]!.inputs;
    expect(create).toMatch(/hostAgent.ts start$/);
    expect(watch).not.toHaveBeenCalled();
  });
});
