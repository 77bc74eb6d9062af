import { beforeEach, expect, test, vi } from "vitest";
import { balancerConfigFile } from "../../../../../lib/apps/balancer/config.ts";
import { deliverConfig } from "../../../../../lib/apps/balancer/deliver.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { EngineError } from "../../../../../lib/docker/api.ts";

/** The volume's files, and the one with which each balancer was reloaded. */
const place = vi.hoisted(() => ({
  files: new Map<string, string>(),
  /** How many writers exist. */
  writers: 0,
  reloads: [] as [container: string, config: string][],
  refuses: (config: string): boolean => config === "",
}));

vi.mock("../../../../../lib/cluster/containers/configVolume.ts", () => ({
  withWriter: (_engine: unknown, _: unknown, work: (writer: string) => Promise<unknown>) => {
    place.writers++;
    return work("writer").finally(() => place.writers--);
  },
  readConfigVolume: () => Promise.resolve(new Map(place.files)),
  writeConfigVolume: (_engine: unknown, _: string, files: Iterable<[string, string]>) => {
    for (const [name, content] of files) place.files.set(name, content);
    return Promise.resolve();
  },
}));
vi.mock("../../../../../lib/docker/exec.ts", () => ({
  execute: (_: unknown, container: string) => {
    const config = place.files.get(balancerConfigFile)!;
    place.reloads.push([container, config]);
    return place.refuses(config)
      ? Promise.reject(new EngineError("exec", "no new worker within 10s"))
      : Promise.resolve("null");
  },
}));

beforeEach(() => {
  place.files = new Map([[balancerConfigFile, "old"]]);
  place.reloads = [];
});

const deliver = () =>
  deliverConfig(clientEngine(), {
    config: "new",
    containers: ["one", "two"],
    image: "image",
    volumes: { config: "config", data: "data" },
    labels: labelsOf("serf", "test"),
    generation: "1",
  });

test("a balancer is rolled back to the previous configuration if reloading the new one fails", async () => {
  place.refuses = (config) => config === "new";
  await expect(deliver()).rejects.toThrow("no new worker");
  expect(place.files.get(balancerConfigFile)).toBe("old");
  expect(place.reloads.slice(-2)).toEqual([
    ["one", "old"],
    ["two", "old"],
  ]);
});

test("a delivery can be undone later", async () => {
  place.refuses = () => false;
  const undo = await deliver();
  expect(place.files.get(balancerConfigFile)).toBe("new");
  await undo();
  expect(place.reloads.map(([, config]) => config)).toEqual(["new", "new", "old", "old"]);
});

test.each([
  [true, "old"],
  [false, "new"],
])("an undo has its writer before it is known to be needed: %s", async (isNeeded, config) => {
  place.refuses = () => false;
  const undo = await deliver();
  const decision = Promise.withResolvers<boolean>();
  const undone = undo(decision.promise);
  expect([place.writers, place.files.get(balancerConfigFile)]).toEqual([1, "new"]);
  decision.resolve(isNeeded);
  await undone;
  expect([place.writers, place.reloads.at(-1)]).toEqual([0, ["two", config]]);
});
