import { encode } from "@msgpack/msgpack";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { peerNotes } from "../../../../../lib/cluster/membership/peers.ts";
import { checkReachability } from "../../../../../lib/cluster/membership/reachability.ts";
import { closeViews, containerView } from "../../../../../lib/cluster/membership/views.ts";
import { hasUserlandProxy } from "../../../../../lib/docker/userlandProxy.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

vi.mock("../../../../../lib/docker/userlandProxy.ts", () => ({
  hasUserlandProxy: vi.fn(() => Promise.resolve(false)),
}));

const [here, there] = ["192.0.2.10", "192.0.2.11"];
const own = ["seed", "joiner-1", "joiner-2"];
const expected = own.map((name) => ({ name, memberName: `${name}.s1`, address: here, tags: {} }));
const addresses = {
  ...Object.fromEntries(expected.map(({ memberName }) => [memberName, here])),
  "seed.s2": there,
  "joiner-1.s2": there,
  "seed.s3": here,
};

let engine: FakeEngine;
let failed: string[];
let admitsTcp: boolean;
/** Whether a member's acknowledgement of an agent's query is lost. The first attempt is 1. */
let isLost: (agent: string, member: string, attempt: number) => boolean;

const members = () =>
  Object.entries(addresses).map(([name, address]): Member => {
    return { name, address, status: failed.includes(name) ? "failed" : "alive", tags: {} };
  });

beforeEach(() => {
  [engine, failed, isLost] = [new FakeEngine(), [], () => false];
  for (const name of own) {
    let attempt = 0;
    runAgent(engine.addContainer(name), members).on["query"] = ({ answer, socket, seq }) => {
      answer("");
      attempt++;
      const acks = members()
        .filter((member) => member.status === "alive" && !isLost(name, member.name, attempt))
        .map((member) => ({ Type: "ack", From: member.name }));
      for (const record of [...acks, { Type: "done", From: "" }])
        socket.write(Buffer.concat([encode({ Seq: seq, Error: "" }), encode(record)]));
    };
  }
  admitsTcp = true;
  const seed = engine.containers[0]!;
  const serveRpc = seed.serve!;
  seed.serve = (command, stdio) =>
    command.includes("connect") && admitsTcp
      ? void stdio.end("tunnel: connected\n")
      : serveRpc(command, stdio);
});

afterEach(closeViews);

const check = (peers: readonly string[] = []) =>
  checkReachability(engine, {
    expected,
    views: own.map((name) => containerView({ name, engine })),
    peers,
  });

test.each(own.flatMap((agent) => Object.entries(addresses).map((to) => [agent, ...to] as const)))(
  "it is enough that %s does not hear from %s",
  async (agent, member, address) => {
    isLost = (from, to) => from === agent && to === member;
    expect(await check()).toEqual([
      {
        peer: address,
        status: member.endsWith(".s1") ? "own address blocked" : "no UDP",
        reason: `queries of ${agent} get no acknowledgement from ${member}`,
        members: [agent],
      },
    ]);
  },
);

test("one acknowledgement in three attempts is enough, and a failed member owes none", async () => {
  failed = ["seed.s3"];
  isLost = (_, member, attempt) => {
    if (attempt === 3) failed.push("seed.s2");
    return member === "seed.s2" || attempt !== (member.startsWith("seed") ? 1 : 3);
  };
  expect(await check()).toEqual([]);
});

test("a member that a backup is pausing owes no acknowledgement", async () => {
  isLost = (_, member) => member === "joiner-2.s1";
  const views = own.slice(0, 2).map((name) => containerView({ name, engine }));
  expect(
    await checkReachability(engine, { expected, views, peers: [], paused: ["joiner-2"] }),
  ).toEqual([]);
});

test("a live member that cannot be asked is unknown, and a failed one is left to the drift", async () => {
  for (const container of engine.containers.slice(1)) container.state = "paused";
  failed = ["joiner-2.s1"];
  expect(await check()).toMatchObject([{ status: "unknown", members: ["joiner-1"] }]);
});

test.each([
  ["20.10.24", "joiner-1.s1", /stale conntrack.*"userland-proxy" to true.*own members reach/],
  ["20.10.24", "seed.s2", /stale conntrack.*not the cause: The firewalls/],
  ["28.5.2", "seed.s2", /from seed.s2. The firewalls/],
  ["28.5.2", "seed.s3", /two stacks on this host.*version 29/],
  ["29.0.0", "seed.s3", /from seed.s3. The firewalls/],
])("Docker %s without its proxy, and silence of %s", async (version, member, note) => {
  engine.version = version;
  isLost = (_, to) => to === member;
  expect(peerNotes(await check())).toEqual([expect.stringMatching(note)]);
});

test("the firewall comes before a proxy that cannot be seen", async () => {
  engine.version = "20.10.24";
  vi.mocked(hasUserlandProxy).mockResolvedValueOnce(undefined);
  isLost = (_, to) => to === "seed.s2";
  expect(peerNotes(await check()).join()).toMatch(
    /The firewalls.*not the cause: Docker .* may run/,
  );
});

test("only a peer on this host that does not answer at all is put down to the engine", async () => {
  engine.version = "28.5.2";
  const errors = {
    [`${here}:26000`]: "dial tcp4: i/o timeout",
    [`${here}:27000`]: "dial tcp4: connection refused",
    [`${there}:25000`]: "dial tcp4: i/o timeout",
  };
  engine.containers[0]!.run = () => JSON.stringify(errors);
  const notes = peerNotes(await check(Object.keys(errors)));
  expect(notes.map((note) => note.includes("two stacks"))).toEqual([true, false, false]);
});

test("a stack that is not advertised is not asked", async () => {
  const stack = {
    expected: [{ name: "seed", address: "172.30.0.2", tags: {} }],
    views: [containerView({ name: "seed", engine })],
    peers: [],
  };
  expect([await checkReachability(engine, stack), engine.requests]).toEqual([[], []]);
});

test("a machine that admits no TCP is named once, unless it is down", async () => {
  admitsTcp = false;
  expect(peerNotes(await check())).toEqual([
    expect.stringContaining(
      `${there}:7946 is a live member, but admits no TCP (connection refused)`,
    ),
  ]);
  failed = ["seed.s2", "joiner-1.s2"];
  expect(await check()).toEqual([]);
});
