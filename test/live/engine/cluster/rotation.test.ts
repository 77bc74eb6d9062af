import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import type { SerfEvent } from "../../../../lib/serf/messages.ts";
import { openInContainer } from "../../../../lib/serf/open.ts";
import { docker } from "../../../support/docker.ts";
import { signalAgent } from "../../support/agents.ts";
import { containersOf, membersIn, withStatus } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

// The gossip key rotates in a cluster of 20 containers and the host agent. The tests run in order.

const joiners = 19;
const members = joiners + 2;
const bed = new ClusterBed("e2e-rotation", {
  subnet: "172.31.120.0/24",
  gossipPort: 18_940,
  rpcPort: 18_941,
  joiners,
});
const seed = bed.named("seed");
const joiner = (index: number) => bed.named(`joiner-${index}`);

const [ownKeyring, sharedKeyring] = ["/run/serf/keyring", "/etc/serf/config/keyring"];

async function keysIn(container: string, file: string): Promise<string[]> {
  return JSON.parse(await docker(["exec", container, "cat", file])) as string[];
}

/** Expects that every agent, and the file that agents start with, has only this key. */
async function expectOnlyKey(key: string): Promise<void> {
  const containers = Object.keys(await containersOf(bed.stack));
  expect(containers).toHaveLength(joiners + 1);
  // A member that has started during the rotation may drop the old key a moment later, by itself.
  for (const name of containers)
    await expect
      .poll(() => keysIn(name, ownKeyring), { timeout: 10_000, message: name })
      .toEqual([key]);
  expect(await keysIn(seed, sharedKeyring)).toEqual([key]);
  expect(JSON.parse(readFileSync(`${bed.names.hostAgentDir}/keyring`, "utf8"))).toEqual([key]);
}

const gossipWait = { timeout: 90_000, interval: 500 };
const alive = async () => withStatus(await membersIn(seed), "alive");

async function connectTo(container: string) {
  const rpc = await openInContainer(bed.engine, container);
  onTestFinished(() => rpc.close());
  return rpc;
}

test("no member joins, leaves or fails meanwhile, and events arrive", async () => {
  const listener = joiner(joiners);
  const [sending, listening] = [await connectTo(seed), await connectTo(listener)];
  const heard: SerfEvent[] = [];
  void (async () => {
    for await (const event of listening.stream()) heard.push(event);
  })();
  const memberEvents = () => heard.filter(({ type }) => type.startsWith("member"));
  /** Serf holds member events back, and then delivers them together with this one. */
  const flush = async (mark: string) => {
    await docker(["exec", listener, "serf", "tags", "-set", `mark=${mark}`]);
    await expect.poll(() => JSON.stringify(memberEvents()), gossipWait).toContain(mark);
  };
  await flush("before-rotation");
  heard.length = 0;

  const gossipKey = newKey();
  const rotation = { isOver: false };
  const sent: string[] = [];
  const send = async () => {
    while (!rotation.isOver) {
      sent.push(`tick-${sent.length}`);
      await sending.event(sent.at(-1)!, new Uint8Array(), false);
      await pause(50);
    }
  };
  await Promise.all([send(), bed.up({ gossipKey }).finally(() => (rotation.isOver = true))]);

  expect(sent.length).toBeGreaterThan(10);
  const ticks = () => new Set(heard.filter(({ type }) => type === "user").map(({ name }) => name));
  await expect.poll(ticks, gossipWait).toEqual(new Set(sent));
  await flush("after-rotation");
  expect(memberEvents()).toMatchObject([{ type: "member-update", members: [{ name: listener }] }]);
  await expectOnlyKey(gossipKey);
});

test("if a member does not respond, both keys stay, and the next run continues", async () => {
  const [oldKey] = await keysIn(seed, ownKeyring);
  const [gossipKey, hung] = [newKey(), joiner(1)];
  await signalAgent(hung, "STOP");
  const rotation = bed.up({ gossipKey }).finally(() => signalAgent(hung, "CONT"));
  await expect(rotation).rejects.toThrow(new RegExp(`^The gossip key was not rotated[^]*${hung} `));
  expect(await keysIn(seed, sharedKeyring)).toContain(oldKey);
  await expect.poll(alive, gossipWait).toHaveLength(members);
  // An agent that starts in between has the keys that it needs as well.
  await docker(["restart", joiner(3)], 60_000);
  await expect.poll(alive, gossipWait).toHaveLength(members);
  await bed.up();
  await expectOnlyKey(gossipKey);
});

test("containers may be restarted and killed meanwhile", async () => {
  const gossipKey = newKey();
  const rotation = { isOver: false };
  const disturb = async () => {
    for (let index = 1; !rotation.isOver; index = (index % 9) + 1) {
      await docker([index % 3 === 0 ? "kill" : "restart", joiner(index)], 60_000);
      await docker(["start", joiner(index)], 60_000);
    }
  };
  const rotate = async () => {
    // A member is down most of the time, which may stop the rotation safely.
    await bed.configure({ gossipKey }).catch((error: unknown) => {
      expect(String(error)).toContain("The gossip key was not rotated");
    });
  };
  await Promise.all([disturb(), rotate().finally(() => (rotation.isOver = true))]);

  // As an `up` does, recreate an agent that has read its keys just before the rotation, and joined too late for it.
  const lockedOut = await bed.drifted();
  for (const name of lockedOut) await docker(["rm", "--force", name], 60_000);
  await expect.poll(alive, gossipWait).toHaveLength(members - lockedOut.length);
  await bed.up();
  await expectOnlyKey(gossipKey);
});

test("the host agent gets a key that was changed while no container ran", async () => {
  await docker(["rm", "--force", ...Object.keys(await containersOf(bed.stack))], 120_000);
  const gossipKey = newKey();
  await bed.up({ gossipKey, joiners: 0, convergenceTimeout: 30 });
  expect(JSON.parse(readFileSync(`${bed.names.hostAgentDir}/keyring`, "utf8"))).toEqual([
    gossipKey,
  ]);
});
