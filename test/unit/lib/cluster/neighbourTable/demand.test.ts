import { describe, expect, test } from "vitest";
import { declareNeighbourTable } from "../../../../../components/cluster/engines.ts";
import {
  tableSizeWarning,
  tableTooSmallError,
} from "../../../../../lib/cluster/neighbourTable/check.ts";
import {
  defaultLimits,
  demandOf,
  raiseLimitsFor,
  totalDemand,
  requiredEntries,
} from "../../../../../lib/cluster/neighbourTable/demand.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { declare, ofType, types } from "../../../support/mocks.ts";
import { place } from "../../../support/settings.ts";

test.each([
  [2, 2, true],
  [32, 992, true],
  [33, 1056, false],
  [102, 10_302, false],
])("%i agents need %i entries; the kernel's default suffices: %s", (agents, entries, suffices) => {
  expect(requiredEntries(agents)).toBe(entries);
  expect(entries <= defaultLimits.gc_thresh3).toBe(suffices);
});

test("stacks are counted separately, and only agents on their bridges count", () => {
  const container = (stack: string, role?: string) => ({
    id: "",
    name: "",
    isRunning: true,
    published: [],
    engine: onlyEngine,
    labels: {
      "serf.project": "serf",
      "serf.stack": stack,
      ...(role === undefined ? {} : { "serf.role": role }),
    },
  });
  const containers = [
    ...["seed", "joiner", "joiner", "host", "writer"].map((role) => container("a", role)),
    container("b", "seed"),
    container("c"),
  ];
  expect(demandOf(containers)).toEqual({ "serf/a": 12, "serf/b": 2 });
});

test("a stack that has claimed its demand counts once, with the larger value", () => {
  expect(totalDemand({ a: { entries: 10 }, b: { entries: 1 } }, { a: 4, c: 100 })).toBe(111);
  expect(totalDemand({ a: { entries: 10 } }, { a: 40 })).toBe(40);
  expect(totalDemand({ a: { entries: 10 }, b: { entries: 1 } }, { a: 4, c: 100 }, "a")).toBe(101);
  expect(totalDemand({}, {})).toBe(0);
});

describe("limits", () => {
  test("are kept if they suffice, whatever the lower two are", () => {
    expect(raiseLimitsFor(1024, defaultLimits)).toEqual(defaultLimits);
  });

  test("are raised so that no entry is evicted", () => {
    expect(raiseLimitsFor(10_302, defaultLimits)).toEqual({
      gc_thresh1: 16_384,
      gc_thresh2: 65_536,
      gc_thresh3: 131_072,
    });
  });

  test("are never lowered", () => {
    const present = { gc_thresh1: 50_000, gc_thresh2: 50_000, gc_thresh3: 10_000 };
    expect(raiseLimitsFor(10_302, present)).toEqual({
      gc_thresh1: 50_000,
      gc_thresh2: 65_536,
      gc_thresh3: 131_072,
    });
  });
});

const command =
  "sudo sysctl -w net.ipv4.neigh.default.gc_thresh1=16384 net.ipv4.neigh.default.gc_thresh2=65536 " +
  "net.ipv4.neigh.default.gc_thresh3=131072";

test("the refusal has the numbers and the commands", () => {
  const output = tableTooSmallError(102, 20, defaultLimits, false);
  expect(output).toContain(
    "the kernel's neighbour table holds 1024 entries, but the 102 agents on this host need 10302, " +
      "in addition to the 20 of its other stacks; without them packets are dropped, and members flap.",
  );
  expect(output).toContain("pulumi config set tuneKernel true");
  expect(output.split("\n").map((line) => line.trim())).toEqual(
    expect.arrayContaining([
      command,
      `${command} | sudo tee /etc/sysctl.d/60-serf-neighbours.conf`,
    ]),
  );
  expect(tableTooSmallError(102, 0, defaultLimits, false)).toContain("need 10302; without");
});

test("the refusal says so if tuneKernel is set without root", () => {
  const output = tableTooSmallError(102, 0, defaultLimits, true);
  expect(output).toContain("tuneKernel is true, but only root can enlarge it");
  expect(output).toContain(command);
});

test("for another machine only the defaults are known", () => {
  const output = tableSizeWarning(102);
  expect(output).toContain("which holds 1024 by default");
  expect(output).toContain(command);
});

describe.each([false, true])("in a preview: %s", (preview) => {
  const labels = { "serf.project": "serf", "serf.stack": "test" };
  const declareTable = (values: Readonly<Record<string, string>>, table?: string) => {
    const settings = parseSettings(values, place);
    const recorded = { ...readRecordedState([]), neighbourTable: "3" };
    const generations = new Generations(recorded, { inventory: emptyInventory, table });
    const plan = { nameOf: String, settings, labels, generations, link: {} as never };
    return declare(() => declareNeighbourTable(plan).length, { preview });
  };

  test("the table is declared with the agents' demand if the user has allowed it", async () => {
    const values = { tuneKernel: "true", joiners: "60", groups: '{"web": 40}' };
    const { declared } = await declareTable(values, "3");
    const { inputs } = ofType(declared, types.command)["neighbour-table"]!;
    expect(inputs).toMatchObject({
      create: "node --import=./lib/host/compileCache.mjs programs/neighbourTable.ts claim",
      delete: "node --import=./lib/host/compileCache.mjs programs/neighbourTable.ts release",
      stdin: JSON.stringify({ labels, entries: 10_302, generation: "3" }),
    });
  });

  test("a table that has become too small gets a new generation", async () => {
    const { declared } = await declareTable({ tuneKernel: "true" });
    const { inputs } = ofType(declared, types.command)["neighbour-table"]!;
    expect(JSON.parse(inputs["stdin"] as string)).toMatchObject({ generation: "4" });
  });

  test("nothing is declared otherwise", async () => {
    expect(await declareTable({ joiners: "100" })).toEqual({ declared: [], returned: 0 });
  });
});
