import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { membersIn } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

// Only the files are written here, because the convergence check would repair the tags.

const workload = { image: await busyboxImage(), command: ["sleep", "600"], minUptime: 0 };
const bed = new ClusterBed("e2e-reload", {
  subnet: "172.31.127.0/24",
  gossipPort: 18_953,
  rpcPort: 18_954,
  hostAgent: false,
  joiners: 8,
  groups: { web: { count: 2, workload } },
});
const seed = bed.named("seed");

async function membersOutside(rack: string): Promise<string[]> {
  return (await membersIn(seed))
    .filter(({ tags }) => tags["rack"] !== rack)
    .map(({ name }) => name);
}

test("many members get a changed tag without a signal each", async () => {
  const since = `--since=${Date.now() / 1000}`;
  await bed.configure({ tags: { rack: "a" } });
  await expect.poll(() => membersOutside("a"), { timeout: 60_000 }).toEqual([]);
  const filters = ["--filter=event=kill", `--filter=label=serf.stack=${bed.stack}`];
  const format = "--format={{.Actor.Attributes.name}}";
  const until = `--until=${Date.now() / 1000}`;
  const signalled = await docker(["events", since, until, ...filters, format]);
  // The seed has a file of its own, and on a busy machine a few members answer too late.
  expect(signalled.trim().split("\n").length, signalled).toBeLessThan(6);
});

test("a member that is frozen meanwhile reloads when it continues", async () => {
  const frozen = bed.named("joiner-4");
  await docker(["kill", "--signal=STOP", frozen]);
  await bed.configure({ tags: { rack: "b" } });
  await docker(["kill", "--signal=CONT", frozen]);
  await expect.poll(() => membersOutside("b"), { timeout: 60_000 }).toEqual([]);
});
