import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { defaultLimits, type Thresholds } from "../../../../lib/cluster/neighbourTable/demand.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { limits, setLimits } from "../../support/neighbourLimits.ts";
import { Cluster, whyFailuresUnavailable } from "./cluster.ts";

const most = 100;

/** How often the neighbour table was full since the kernel started. */
function overflows(): number {
  const [head = "", ...lines] = readFileSync("/proc/net/stat/arp_cache", "utf8").trim().split("\n");
  const column = head.trim().split(/\s+/).indexOf("table_fulls");
  expect(column).toBeGreaterThan(0);
  return lines.reduce((sum, line) => sum + parseInt(line.trim().split(/\s+/)[column]!, 16), 0);
}

// The tests run in order.

describeUnless(whyFailuresUnavailable(), "a crowd", () => {
  let before: Thresholds;
  let fulls: number;

  beforeAll(() => {
    before = limits();
    setLimits(defaultLimits);
    fulls = overflows();
  });

  afterAll(() => setLimits(before));

  const place = { subnet: "172.31.233.0/24", gossipPort: 18406, rpcPort: 18426 };
  const config = { ...place, tuneKernel: true, convergenceTimeout: 240 };
  const cluster = new Cluster("e2e-fault-crowd", config, most);

  test("a hundred joiners come up, and the kernel's neighbour table never overflows", async () => {
    expect(overflows()).toBe(fulls);
    await cluster.expectNoChange();
  });

  // They keep their snapshots, and announce that they are back.
  test("most of a hundred joiners are removed, and come back at the same time", async () => {
    cluster.configure(3);
    await cluster.up();
    cluster.configure(most);
    await cluster.up();
    const sides = ["host", "seed", `joiner-${most}`];
    for (let look = 0; look < 12; look++) {
      await pause(10_000);
      for (const side of sides) {
        const seen = await cluster.membersSeenBy(side);
        expect(seen.filter(({ status }) => status === "alive")).toHaveLength(most + 2);
      }
    }
  });

  test("the neighbour table's limits are restored when the stack is destroyed", async () => {
    await cluster.project.succeed("stop", "--stack", cluster.stack);
    expect(limits()).toEqual(defaultLimits);
  });
});
