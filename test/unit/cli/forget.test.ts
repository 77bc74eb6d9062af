import { beforeEach, expect, test } from "vitest";
import { forgetArguments } from "../../../lib/cluster/membership/failedMembers.ts";
import { memberNameLabel } from "../../../lib/naming/labels.ts";
import { type Stack, threeStacks } from "../support/machines/stacks.ts";

let [a, b, c] = [] as unknown as [Stack, Stack, Stack];

beforeEach(async () => {
  [a, b, c] = (await threeStacks()).stacks;
});

const statuses = ({ machine }: Stack) =>
  machine.agents[0]!.members.map(({ name, status }) => `${name} ${status}`);
const left = (stack: Stack) => statuses(stack).filter((line) => line.endsWith(" left"));

async function refusalOf(...targets: string[]): Promise<string> {
  const before = statuses(a);
  const { result, message } = await a.run("forget", ...targets);
  expect([result, statuses(a)]).toEqual(["refused", before]);
  return message;
}

test("the members of a lost machine are left for all stacks, and repeating that is no error", async () => {
  b.machine.lose();
  c.machine.agents[1]!.stop("kill");
  expect((await a.run("forget", "192.0.2.2")).message).toMatch(
    /now lists serf-b-joiner-1.* as left/,
  );
  expect(left(c)).toEqual(b.machine.agents.map(({ memberName }) => `${memberName} left`));
  expect(await a.run("forget", "192.0.2.2")).toEqual({
    result: "done",
    message: "Those members have already left.",
  });
});

test("a machine with a live member is refused, and its failed ones are offered by name", async () => {
  const { memberName } = b.machine.agents[1]!;
  b.machine.agents[1]!.stop("kill");
  expect(await refusalOf("192.0.2.2")).toMatch(
    new RegExp(`still reaches serf-b-seed.* can be named as ${memberName}\\.$`),
  );
  await a.run("forget", memberName);
  expect(left(a)).toEqual([`${memberName} left`]);
});

test("one wrong target refuses all", async () => {
  b.machine.lose();
  const own = a.machine.agents[1]!;
  own.stop("kill");
  for (const [target, reason] of [
    [own.memberName, "this stack itself has serf-a-joiner-1"],
    ["192.0.2.1", "this stack itself has serf-a-joiner-1"],
    [c.machine.agents[0]!.memberName, "the cluster still reaches serf-c-seed"],
    ["192.0.2", 'no member has the address or name "192.0.2"'],
  ] as const) {
    expect(await refusalOf("192.0.2.2", target)).toContain(reason);
  }
});

test("a member that answers again is refused while Serf still lists it as failed", async () => {
  const seed = a.machine.agents[0]!;
  b.machine.isCut = true;
  Object.defineProperty(seed, "members", { value: seed.members });
  b.machine.isCut = false;
  expect(await refusalOf("192.0.2.2")).toContain("is about to reconnect");
});

test("a stack without advertise, or without a running member, is refused", async () => {
  for (const { container } of a.machine.agents)
    container.labels = { ...container.labels, [memberNameLabel]: container.name };
  expect(await refusalOf("192.0.2.2")).toContain("runs without advertise");
  for (const agent of a.machine.agents) agent.stop("kill");
  expect(await refusalOf("192.0.2.2")).toContain("no member of this stack runs here");
});

test("a name in a suggested command is one word for the shell", () => {
  const member = { name: "x; y\n", address: "192.0.2.9", status: "failed", tags: {} } as const;
  expect(forgetArguments([member], [{ ...member, status: "alive" }])).toMatch(/^'x; y[^'\n]*'$/);
});
