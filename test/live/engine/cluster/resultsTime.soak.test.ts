import { invoke } from "../../../support/invoke.ts";
import { uptime } from "node:os";
import { expect, test, vi } from "vitest";
import "../../../../cli/event.ts";
import { docker } from "../../../support/docker.ts";
import { ClusterBed } from "./bed.ts";

// Prints how long `event --wait` takes after the last handler. SERF_TEST_JOINERS sets another size.

const joiners = Number(process.env["SERF_TEST_JOINERS"] ?? 100);
const bed = new ClusterBed(
  "e2e-results-time",
  {
    subnet: "10.231.232.0/24",
    gossipPort: 19_314,
    rpcPort: 19_315,
    hostAgentPort: 19_316,
    joiners,
    convergenceTimeout: 600,
    handlerFolder: "test/live/engine/cluster/scripts",
    handlers: { obey: { on: "user:obey", timeout: 60 } },
  },
  { isUp: false },
);

test(`event --wait returns within two seconds of the last handler of ${joiners} joiners`, async () => {
  await bed.up();
  const printed = vi.spyOn(console, "log").mockReturnValue();
  const figures: string[] = [];
  const delays: number[] = [];
  for (let round = 0; round < 5; round++) {
    // All members share the data volume, and have this host's uptime.
    const script = `read -r now idle < /proc/uptime; echo $now > $SERF_DATA/ended-${round}`;
    const given = { stack: bed.stack, engines: [bed.engine] as const };
    const start = uptime();
    const code = await invoke("event", ["obey", script, "--wait"], given);
    const end = uptime();
    expect(code, printed.mock.calls.join("\n")).toBe(0);
    const read = ["exec", bed.names.seed, "sh", "-c", `cat /var/lib/serf/*/ended-${round}`];
    const ends = (await docker(read)).trim().split("\n").map(Number);
    expect(ends).toHaveLength(joiners + 1);
    delays.push(end - Math.max(...ends));
    figures.push(`${delays[round]!.toFixed(2)} s of ${(end - start).toFixed(2)} s`);
  }
  printed.mockRestore();
  console.log(`After the last handler of ${joiners} joiners: ${figures.join(", ")}`);
  expect(Math.max(...delays)).toBeLessThan(2);
}, 1_500_000);
