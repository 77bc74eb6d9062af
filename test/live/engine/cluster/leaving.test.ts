import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { removeAgentsUsingVolume } from "../../../../lib/cluster/teardown/teardown.ts";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { readRunningAgent } from "../../../../lib/serf/process.ts";
import { signalsDuring } from "../../support/engineEvents.ts";
import { ClusterBed } from "./bed.ts";

// When the members of a stack that is destroyed leave their cluster, instead of being killed.

const handlerFolder = "test/live/engine/cluster/scripts";
const config = { subnet: "172.31.124.0/24", gossipPort: 18_947, rpcPort: 18_948, handlerFolder };
const bed = new ClusterBed("e2e-departure", config, { isUp: false });

const terminate = "15";

/** Removes the members as a destroy does, and returns the signals that their containers got. */
async function signalsOfDestroy(retainData: boolean): Promise<string[]> {
  const { engine, labels, names, hostAgent: host } = bed;
  const { pid } = readRunningAgent(host.dir)!;
  const input = { labels, volume: names.volumes.config, host, retainData };
  const signals = await signalsDuring(bed.stack, () =>
    removeAgentsUsingVolume(engine, input, () => Promise.resolve()),
  );
  expect(startTimeOf(pid)).toBeUndefined();
  return signals;
}

test("they leave if their data is retained", async () => {
  await bed.up({ joiners: 1 });
  expect(await signalsOfDestroy(true)).toEqual([terminate, terminate]);
});

test("they leave if a handler waits for that, and it runs for all who leave before its member", async () => {
  const groups = { registry: { count: 1, handlers: { deregister: "member-leave" } } };
  await bed.up({ groups, joiners: 3 });
  const log = promisify(execFile)("docker", ["logs", "--follow", bed.named("registry-1")]);
  expect(await signalsOfDestroy(false)).toEqual(Array(5).fill(terminate));
  const { stderr } = await log;
  for (const member of ["seed", "host", "joiner-1", "joiner-2", "joiner-3"]) {
    expect(stderr).toContain(`deregistered ${bed.named(member)}`);
  }
});
