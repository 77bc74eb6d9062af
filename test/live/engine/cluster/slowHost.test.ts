import { expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { signalAgent } from "../../support/agents.ts";
import { ClusterBed } from "./bed.ts";

const config = { subnet: "172.31.123.0/24", gossipPort: 18_946, joiners: 1, hostAgent: false };
const bed = new ClusterBed("e2e-slow-host", config);

test("members that all answer late, as on an overloaded host, are not recreated", async () => {
  const containers = [bed.named("seed"), bed.named("joiner-1")];
  await Promise.all(containers.map((name) => signalAgent(name, "STOP")));
  const resume = async () => {
    // Longer than an agent gets while others answer: 3 s for each of them in turn, and 3 s more for all.
    await pause(14_000);
    await Promise.all(containers.map((name) => signalAgent(name, "CONT")));
  };
  const [drifted] = await Promise.all([bed.drifted(), resume()]);
  expect(drifted).toEqual([]);
});
