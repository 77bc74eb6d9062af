import * as pulumi from "@pulumi/pulumi";
import { expect, test, vi } from "vitest";
import { addMember, convergenceCheck, deploy } from "../../support/program.ts";
import { pulumiCommand } from "../../../../components/runtime/pulumiInternals.ts";
import { parsePulumiArguments } from "../../../../lib/pulumi/pulumiCommand.ts";
import { pause } from "../../../../lib/system/run.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { type Declared, ofType, stateOf, told, types } from "../../support/mocks.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), { spy: true });

const config = { joiners: "2", hostAgent: "false" };
const seen = [{ name: "earlier", address: "172.30.0.2", status: "alive", tags: {} }];

/** A state whose check has passed for {@link config}, and has seen these members. */
async function checkedState(members: object | undefined) {
  const { declared } = await deploy({ config });
  convergenceCheck.mockClear();
  const stdin = JSON.stringify({ ...told(declared, "convergence"), members });
  return { stdin, state: stateOf([[types.command, "convergence", { stdin }]]) };
}

const commandIn = (declared: Declared[]) => ofType(declared, types.command)["convergence"];

test("the check follows the containers, and its result is recorded and is the stack's output", async () => {
  const declared: Declared[] = [];
  let before: string[] = [];
  convergenceCheck.mockImplementation(() => {
    before = Object.keys(ofType(declared, types.container)).sort();
    return Promise.resolve(seen as never);
  });
  const { outputs } = await deploy({ config }, declared);
  expect(before).toEqual(["joiner-1", "joiner-2", "seed"]);
  expect([told(declared, "convergence")["members"], outputs["members"]]).toEqual([seen, seen]);
  expect(commandIn(declared)!.inputs).not.toHaveProperty("create");
});

test("without a change nothing is checked, and the output stays", async () => {
  const { stdin, state } = await checkedState(seen);
  const { declared, outputs } = await deploy({ config, state });
  expect(convergenceCheck).not.toHaveBeenCalled();
  expect(commandIn(declared)!.inputs["stdin"]).toBe(stdin);
  expect(outputs["members"]).toEqual(seen);
});

test.each([
  ["a member is added", seen, { joiners: "3" }],
  ["the tags change", seen, { tags: '{"zone":"east"}' }],
  ["the guests change", seen, { guests: '["laptop"]' }],
  ["the record has no result", undefined, {}],
])("the check is repeated if %s", async (_, members, change) => {
  const { state } = await checkedState(members);
  const { outputs } = await deploy({ config: { ...config, ...change }, state });
  expect(convergenceCheck).toHaveBeenCalledOnce();
  expect(outputs["members"]).toMatchObject([{ name: "a" }]);
});

test("a preview leaves the record unknown, so that a saved plan accepts any result", async () => {
  // As after a first `up` that failed the check: everything else is known.
  const { declared: created } = await deploy({ config });
  convergenceCheck.mockClear();
  const others = created.filter(({ name }) => name !== "convergence");
  const state = stateOf(others.map(({ type, name, inputs }) => [type, name, inputs]));
  const { declared } = await deploy({ config, state, preview: true });
  expect(convergenceCheck).not.toHaveBeenCalled();
  expect(pulumi.isUnknown(commandIn(declared)!.inputs["stdin"])).toBe(true);
});

test("a run that targets other resources checks nothing, and records no result", async () => {
  const { state } = await checkedState(seen);
  vi.mocked(pulumiCommand).mockReturnValue(parsePulumiArguments(["up", "-t", "**::joiner-*"]));
  const { declared, outputs } = await deploy({
    config: { ...config, joiners: "3" },
    state,
  }).finally(() => vi.mocked(pulumiCommand).mockRestore());
  expect(convergenceCheck).not.toHaveBeenCalled();
  expect(told(declared, "convergence")).not.toHaveProperty("members");
  expect(outputs["members"]).toEqual(seen);
});

test("the program connects to the seed before the check begins", async () => {
  const engine = new FakeEngine();
  const state = stateOf([addMember(engine, "seed", "seed", "172.30.0.2")]);
  const serve = vi.spyOn(engine.containers[0]!, "serve");
  const outputsOf = ({ name }: Declared) => {
    // The planning has connected too.
    if (name === "seed") serve.mockClear();
    return undefined;
  };
  convergenceCheck.mockImplementation(async () => {
    await vi.waitFor(() => expect(serve).toHaveBeenCalledOnce(), 15_000);
    return [];
  });
  await deploy({ config, state, engines: [engine], outputsOf });
  expect(convergenceCheck).toHaveResolved();
});

// Last, because the resources that follow the check are never registered.
test("a failed check fails the up with its message, and Pulumi gets neither its record nor an event", async () => {
  convergenceCheck.mockRejectedValue(new Error("The cluster of 3 has not formed"));
  const declared: Declared[] = [];
  const events = '[{"name":"deploy"}]';
  await expect(deploy({ config: { ...config, events } }, declared)).rejects.toThrow(
    /^The cluster of 3 has not formed$/,
  );
  // Time for a registration that should not come.
  await pause(500);
  expect(
    Object.keys(ofType(declared, types.command)).filter((name) => /convergence|events/.test(name)),
  ).toEqual([]);
});
