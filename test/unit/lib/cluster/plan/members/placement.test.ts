import { describe, expect, test } from "vitest";
import { enginesWithData } from "../../../../../../lib/cluster/data/groupVolumes.ts";
import { renamedEngineError, spread } from "../../../../../../lib/cluster/plan/members.ts";
import { listedEngine } from "../../../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../../../lib/naming/labels.ts";

const engine = (name: string, labels: Record<string, string> = {}) => ({
  name,
  host: `tcp://${name}:2375`,
  labels,
});
const engines = [engine("a"), engine("b", { disk: "ssd" }), engine("c", { disk: "ssd" })];

function group(name: string, count: number, on: Record<string, string> = {}) {
  return { on, joiners: Array.from({ length: count }, (_, index) => `${name}-${index + 1}`) };
}

/** @param recorded the names of the engines on which joiners are, by the joiners' names. */
function placed(
  groups: ReturnType<typeof group>[],
  recorded: Record<string, string> = {},
  among = engines,
) {
  const places = Object.entries(recorded).map(([joiner, name]) => [joiner, engine(name)] as const);
  return Object.fromEntries(spread(groups, among, new Map(places)));
}

test("a group is spread by number", () => {
  expect(placed([group("web", 4)])).toEqual({
    "web-1": "a",
    "web-2": "b",
    "web-3": "c",
    "web-4": "a",
  });
});

test("several groups even each other out", () => {
  const all = placed([group("x", 1), group("y", 1), group("z", 1)]);
  expect(Object.values(all).sort()).toEqual(["a", "b", "c"]);
});

test("a group with labels runs only where they are", () => {
  const all = placed([group("db", 3, { disk: "ssd" })]);
  expect(Object.values(all).sort()).toEqual(["b", "b", "c"]);
});

describe("joiners stay", () => {
  const recorded = { "web-1": "a", "web-2": "b", "web-3": "a" };
  const two = engines.slice(0, 2);

  test("when an engine is added", () => {
    expect(placed([group("web", 3)], recorded)).toEqual(recorded);
    expect(placed([group("web", 4)], recorded)["web-4"]).toBe("c");
  });

  test("when the number changes", () => {
    expect(placed([group("web", 2)], recorded, two)).toEqual({ "web-1": "a", "web-2": "b" });
  });

  test("except those whose engine is gone or has lost the label", () => {
    expect(placed([group("web", 3)], recorded, [engines[0]!])["web-2"]).toBe("a");
    const labelled = group("web", 3, { disk: "ssd" });
    expect(placed([labelled], recorded)).toEqual({ "web-1": "c", "web-2": "b", "web-3": "b" });
  });
});

describe("joiners stay on an engine", () => {
  const stay = (previous: { name?: string; host?: string }, among: typeof engines) =>
    spread([group("db", 1)], among, new Map([["db-1", previous]])).get("db-1");

  test("that has another address", () => {
    const moved = { ...engine("b"), host: "ssh://root@b.example" };
    expect(stay(engine("b"), [engine("a"), moved])).toBe("b");
  });

  test("that was the only one, wherever it is in the list and whatever its address was then", () => {
    const { host } = engine("c");
    expect(stay({ host }, engines)).toBe("c");
    const previous = { host: "unix:///var/run/docker.sock" };
    const all = ["db-1", "db-2"].map((joiner) => [joiner, previous] as const);
    expect([...spread([group("db", 2)], engines, new Map(all)).values()]).toEqual(["a", "a"]);
  });
});

test("a returning joiner is placed with its data, using the newest copy if there are several", () => {
  const [a, b] = [engine("a"), engine("b")];
  const labels = labelsOf("serf", "dev");
  const volume = (name: string, on: typeof a, created: number) => ({
    name: `serf-dev-${name}`,
    labels,
    engine: listedEngine(on),
    created,
  });
  const places = enginesWithData(
    { labels, groups: [{ name: "pg-18", workload: { volumes: { data: "/data" } } }] },
    [
      volume("db-1-data", b, 2),
      volume("db-1-data", a, 1),
      volume("big-db-12-var-lib-7-x", a, 1),
      volume("pg-18-1-data", b, 1),
      volume("config-a", a, 1),
      { ...volume("x", a, 1), name: "serf-other-db-1-data" },
    ],
  );
  expect([...places].map(([joiner, { name }]) => [joiner, name])).toEqual([
    ["serf-dev-db-1", "b"],
    ["serf-dev-big-db-12", "a"],
    ["serf-dev-pg-18-1", "b"],
  ]);
  const groups = [group("web", 1), { on: {}, joiners: ["serf-dev-db-1"] }];
  expect(spread(groups, [b, a], places).get("serf-dev-db-1")).toBe("b");
});

test("the data of a cluster in another program has its name twice, except for the certificates", () => {
  const [a, b] = [engine("a"), engine("b")];
  const names = ["app-db-1-data", "app-app-db-1-data", "balancer-1-certificates"];
  const labels = labelsOf("shop", "dev-app");
  const volumes = names.map((name) => ({
    name: `shop-dev-app-${name}`,
    labels,
    engine: listedEngine(b),
  }));
  const places = enginesWithData({ labels, groups: [], resourcePrefix: "app-" }, volumes);
  expect([...places.keys()]).toEqual([
    "shop-dev-app-db-1",
    "shop-dev-app-app-db-1",
    "shop-dev-app-balancer-1",
  ]);
  const group = { on: {}, joiners: ["shop-dev-app-db-1"] };
  expect(spread([group], [a, b], places).get("shop-dev-app-db-1")).toBe("b");
});

test("an engine keeps its name, but not its address", () => {
  const [a, b] = engines as [(typeof engines)[0], (typeof engines)[0]];
  expect(renamedEngineError([a, { ...b, name: "z" }], [a, b])).toBe(
    "engines has the name z for tcp://b:2375, but what the stack has there is named after b; give that engine its name back.",
  );
  expect(renamedEngineError([a, { ...b, host: "ssh://root@b.example" }], [a, b])).toBeUndefined();
  expect(renamedEngineError(engines, [])).toBeUndefined();
});

test("a group that no engine may run is skipped, and without engines no member is placed", () => {
  expect(placed([group("db", 1, { disk: "tape" })])).toEqual({});
  expect(placed([group("db", 1)], {}, [])).toEqual({});
});
