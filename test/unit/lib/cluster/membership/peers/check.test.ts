import { beforeEach, expect, test } from "vitest";
import { peerRows } from "../../../../../../cli/drift/rows.ts";
import { checkPeers, peerNotes } from "../../../../../../lib/cluster/membership/peers.ts";
import { memberProgram } from "../../../../../../lib/naming/names.ts";
import { type FakeContainer, FakeEngine } from "../../../../support/fakeEngine.ts";

const peers = ["192.0.2.11:25000", "192.0.2.12:25000"] as const;
const [first, second] = peers;

let engine: FakeEngine;
let seed: FakeContainer;

beforeEach(() => {
  engine = new FakeEngine();
  seed = engine.addContainer("seed");
});

const check = (listed: readonly string[] = peers) => checkPeers(engine, "seed", listed);

test("only a peer that the seed has joined without an error counts as joined; any other is drift", async () => {
  seed.run = (command) => {
    expect(command).toEqual([memberProgram, "peers", first, second]);
    return JSON.stringify({ [first]: "", [second]: "dial tcp: connect: connection refused" });
  };
  const found = await check();
  expect(found).toEqual([
    { peer: first, status: "joined" },
    { peer: second, status: "unreachable", reason: "connection refused" },
  ]);
  expect(peerRows(found)).toMatchObject([
    { what: `peer ${second}`, declared: "joined", found: "unreachable: connection refused" },
  ]);
});

test("each address of a name is a peer, so the stack's own seed does not hide another machine", async () => {
  const name = "cluster.example:25000";
  seed.run = () =>
    JSON.stringify({ [`${name} at 192.0.2.10`]: "", [`${name} at 192.0.2.11`]: "dial: timeout" });
  const found = await check([name]);
  expect(found).toEqual([
    { peer: name, address: "192.0.2.10", status: "joined" },
    { peer: name, address: "192.0.2.11", status: "unreachable", reason: "timeout" },
  ]);
  expect(peerRows(found)).toMatchObject([{ what: `peer ${name} at 192.0.2.11` }]);
  expect(peerNotes(found)).toEqual([
    expect.stringContaining(`The peer ${name} at 192.0.2.11 is unreachable`),
  ]);
});

test.each<[string, Partial<FakeContainer>]>([
  ["is not running", { state: "exited" }],
  ["fails to check", {}],
  ["prints something else", { run: () => "panic" }],
  ["leaves the peers out", { run: () => "{}" }],
])("no peer counts as joined if the seed %s", async (_, fields) => {
  Object.assign(seed, fields);
  const found = await check();
  expect(found.map(({ status }) => status)).toEqual(["unknown", "unknown"]);
  expect(peerRows(found)).toHaveLength(2);
});
