// keyChange/walk.test.ts combines these cases at random, and test/live/long/peers/keys.test.ts has them on real agents.
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { newKey } from "../../../../../lib/serf/keyring.ts";
import type { Cluster } from "../../../support/machines/cluster.ts";
import { allKeys, type Stack, threeStacks } from "../../../support/machines/stacks.ts";

let cluster: Cluster;
let [a, b, c] = [] as unknown as [Stack, Stack, Stack];

beforeEach(async () => {
  ({
    cluster,
    stacks: [a, b, c],
  } = await threeStacks());
});

const done = { result: "done" };
const hasRotated =
  /another stack or agent has rotated .*config set --stack b .* `npm run shell -- --stack b --agent /;

/** Expects a refusal that changes no key, and shows none. */
async function refusalOf(stack: Stack, command: "up" | "rotate-key"): Promise<string> {
  const before = allKeys([a, b, c]);
  const { result, message } = await (command === "up" ? stack.up() : stack.run(command));
  expect(result, message).toBe("refused");
  expect(allKeys([a, b, c])).toEqual(before);
  expect(message).not.toMatch(/[\w+/]{43}=/);
  return message;
}

async function rotateWithoutB(): Promise<void> {
  b.machine.isCut = true;
  expect(await a.run("forget", b.machine.address)).toMatchObject(done);
  expect(await a.run("rotate-key")).toMatchObject(done);
  b.machine.isCut = false;
}

test("a rotation that would lock a machine out is refused on both sides, and `up` still works", async () => {
  b.machine.isCut = true;
  expect(await refusalOf(a, "rotate-key")).toMatch(
    /cannot reach serf-b-joiner-1.* with `npm run forget -- --stack a 192\.0\.2\.2`; until then/,
  );
  expect(await refusalOf(b, "rotate-key")).toContain("--stack b 192.0.2.1 192.0.2.3`");
  expect([await a.up(), await b.up()]).toMatchObject([done, done]);
});

test("a rotation names the machines whose members have left, which it locks out", async () => {
  const notes = vi.spyOn(console, "error").mockReturnValue();
  onTestFinished(() => notes.mockRestore());
  await rotateWithoutB();
  expect(notes.mock.calls.join()).toContain(
    "The members at 192.0.2.2 had left, and do not have it",
  );
});

test("a single failed member is named, since its machine is not gone", async () => {
  const [, joiner] = b.machine.agents;
  joiner!.stop("kill");
  a.key = newKey();
  expect(await refusalOf(a, "up")).toContain(`forget -- --stack a ${joiner!.memberName}\``);
});

test("a new key is refused before the `up` begins while an own member runs but is cut off", async () => {
  const [, joiner] = a.machine.agents;
  joiner!.isCut = true;
  a.key = newKey();
  expect(await refusalOf(a, "up")).toMatch(/^serf-a-joiner-1 is running but the cluster cannot/);
  joiner!.stop("kill");
  joiner!.isCut = false;
  expect(await a.up()).toMatchObject(done);
});

test("the new key is withdrawn if a machine fails after the checks", async () => {
  a.afterPreflight = () => (b.machine.isCut = true);
  expect(await refusalOf(a, "rotate-key")).toContain("cannot reach serf-b-joiner-1");
});

test.each(["install-key", "use-key", "remove-key"])(
  "a rotation that is interrupted at %s keeps its key, and the same command completes it",
  async (step) => {
    cluster.onKeyRequest = (command) => {
      if (command === step) throw new Error("interrupted");
    };
    expect((await a.run("rotate-key")).message).toContain("completes the rotation");
    const { key } = a;
    cluster.onKeyRequest = () => undefined;
    expect((await a.run("rotate-key")).message).toContain("in each other stack");
    expect(cluster.agents.map(({ keys }) => keys)).toEqual(Array(9).fill([key]));
  },
);

test("a stack must take the cluster's key before anything else, and that needs no other member", async () => {
  await a.run("rotate-key");
  const skipped = a.key;
  await a.run("rotate-key");
  expect(await refusalOf(b, "rotate-key")).toMatch(hasRotated);
  expect(await refusalOf(b, "up")).toMatch(hasRotated);
  b.key = skipped;
  expect(await refusalOf(b, "up")).toMatch(hasRotated);
  c.machine.lose();
  b.key = a.key;
  expect(await b.up()).toMatchObject(done);
});

test("an interrupted rotation is not resumed after the cluster has moved on", async () => {
  cluster.onKeyRequest = (command) => {
    if (command === "use-key") throw new Error("interrupted");
  };
  await b.run("rotate-key");
  cluster.onKeyRequest = () => undefined;
  a.key = b.key;
  await a.up();
  expect(await a.run("rotate-key")).toMatchObject(done);
  expect(await refusalOf(b, "up")).toMatch(hasRotated);
});

test("a seed that has missed a rotation does not speak for its stack", async () => {
  const [seed] = b.machine.agents;
  seed!.stop("leave");
  await a.run("rotate-key");
  seed!.start("restarted");
  expect(await refusalOf(b, "rotate-key")).toMatch(hasRotated);
  expect(await refusalOf(b, "up")).toMatch(hasRotated);
  b.key = a.key;
  await b.up();
  expect(cluster.isWhole).toBe(true);
});

test("a member that has only the previous of two valid keys is recreated", async () => {
  b.machine.agents[1]!.stop("leave");
  cluster.onKeyRequest = (command) => {
    if (command === "remove-key") throw new Error("interrupted");
  };
  await a.run("rotate-key");
  cluster.onKeyRequest = () => undefined;
  b.machine.agents[1]!.start("restarted");
  b.key = a.key;
  expect(await b.up()).toMatchObject(done);
  expect(cluster.isWhole).toBe(true);
});

test("the key of a workload that has not started is not taken for a rotation", async () => {
  b.machine.agents.at(-1)!.start("isolated");
  expect(await b.up()).toMatchObject(done);
});

test.each([
  ["the declared key", false],
  ["another stack's key", true],
])("a workload that runs alone with %s takes a new key with its stack", async (_, isRotated) => {
  if (isRotated) await a.run("rotate-key");
  b.machine.isCut = true;
  for (const agent of b.machine.agents) agent.stop("leave");
  b.machine.agents.at(-1)!.start("restarted");
  b.key = newKey();
  expect(await b.up()).toMatchObject(done);
});

test("a machine that was cut off only needs its peers' key, even while another machine is down", async () => {
  await rotateWithoutB();
  c.machine.lose();
  expect(await refusalOf(b, "rotate-key")).toMatch(/another gossip key keeps serf-a-joiner-1/);
  b.key = newKey();
  expect(await refusalOf(b, "up")).toMatch(/another gossip key keeps serf-a-joiner-1/);
  b.key = a.key;
  expect(await b.up()).toMatchObject(done);
  expect(cluster.isWhole).toBe(true);
});

test("a peer proves the key to a machine that has never met it", async () => {
  await rotateWithoutB();
  c.machine.lose();
  for (const { known } of b.machine.agents) for (const met of a.machine.agents) known.delete(met);
  b.key = a.key;
  expect(await b.up()).toMatchObject(done);
});

test("a stack without a running member cannot rotate the cluster's key", async () => {
  for (const agent of a.machine.agents) agent.stop("leave");
  expect(await refusalOf(a, "rotate-key")).toContain("run `npm start -- --stack a` first");
});

test("no stack takes the cluster back to a retired key", async () => {
  const retired = a.key;
  await a.run("rotate-key");
  await a.run("rotate-key");
  const present = (b.key = a.key);
  await b.up();
  for (const stack of [a, b]) {
    stack.key = retired;
    expect(await refusalOf(stack, "up")).toMatch(
      /^the gossip key is one that an earlier rotation has retired/,
    );
    stack.key = present;
    expect(await stack.up()).toMatchObject(done);
  }
});

test("a stack may return to a retired key that a peer uses", async () => {
  await rotateWithoutB();
  a.key = b.key;
  expect(await a.up()).toMatchObject(done);
});
