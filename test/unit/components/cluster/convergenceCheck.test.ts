import { afterEach, expect, test, vi } from "vitest";
import { addMember, deploy, downEngine, ownLabels } from "../../support/program.ts";
import { pulumiCommand } from "../../../../components/runtime/pulumiInternals.ts";
import { parsePulumiArguments } from "../../../../lib/pulumi/pulumiCommand.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { type Declared, ofType, stateOf, told, types } from "../../support/mocks.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), { spy: true });

afterEach(() => vi.mocked(pulumiCommand).mockRestore());

const config = { joiners: "2", hostAgent: "false" };
const earlier = [{ name: "serf-test-joiner-9", address: "172.30.0.9", status: "alive", tags: {} }];

const runAs = (line: string) =>
  vi.mocked(pulumiCommand).mockReturnValue(parsePulumiArguments(line.split(" ")));

/** What Pulumi answers for a check that it leaves out. */
const withSkippedCheck = ({ name }: Declared) =>
  name === "convergence" ? ({ stdin: "{}", stdout: JSON.stringify(earlier) } as object) : undefined;

/** A cluster that has the seed, the first of its two joiners, and a third that is no longer declared. */
function incompleteCluster() {
  const engine = new FakeEngine();
  const state = stateOf([
    addMember(engine, "seed", "seed", "172.30.0.2"),
    addMember(engine, "joiner", "joiner-1", "172.30.0.3"),
    addMember(engine, "joiner", "joiner-3", "172.30.0.5"),
  ]);
  const outputsOf = (resource: Declared) => {
    if (resource.type === types.image) engine.addImage(String(resource.inputs["name"]));
    return withSkippedCheck(resource);
  };
  return { config, state, engines: [engine], outputsOf };
}

const namesIn = (output: unknown) => (output as { name: string }[]).map(({ name }) => name).sort();

test("the check is a command, whose result is the stack's output", async () => {
  const { declared, outputs } = await deploy({ config });
  const { create } = ofType(declared, types.command)["convergence"]!.inputs;
  expect(create).toMatch(/converge\.ts form$/);
  expect(namesIn(outputs["members"])).toEqual(["a"]);
});

test("the check runs again for a new payload, since a handler may set tags for it", async () => {
  const inputFor = async (payload: string) => {
    const events = JSON.stringify([{ name: "deploy", payload }]);
    const { declared } = await deploy({
      config: { ...config, events, handlers: '{"hosts":"user"}' },
    });
    return ofType(declared, types.command)["convergence"]!.inputs["stdin"];
  };
  const first = await inputFor("1");
  expect(await inputFor("1")).toEqual(first);
  expect(await inputFor("2")).not.toEqual(first);
});

test.each([
  "up --target **::joiner-1",
  "up --exclude **::joiner-2 --exclude-dependents",
  "refresh --run-program",
])("after `%s` the outputs name the declared members that exist", async (line) => {
  runAs(line);
  const { outputs } = await deploy(incompleteCluster());
  expect(namesIn(outputs["members"])).toEqual(["serf-test-joiner-1", "serf-test-seed"]);
  expect(namesIn(outputs["joiners"])).toEqual(["serf-test-joiner-1"]);
  expect(outputs["seed"]).toMatchObject({ name: "serf-test-seed" });
});

test.each(["refresh", "destroy"])(
  "`%s --run-program` changes nothing on the engine",
  async (command) => {
    runAs(`${command} --run-program`);
    const cluster = incompleteCluster();
    const [engine] = cluster.engines;
    // An `up` would remove it.
    engine!.addContainer("unrecorded", { labels: { ...ownLabels, "serf.role": "joiner" } });
    await deploy({
      ...cluster,
      state: [...stateOf([[types.provider, "default-engine", {}]]), ...cluster.state],
    });
    expect(engine!.changes).toEqual([]);
  },
);

test("the result of a check that Pulumi has left out is not used, even if the command line is unknown", async () => {
  const { outputs } = await deploy(incompleteCluster());
  expect(namesIn(outputs["members"])).toEqual(["serf-test-joiner-1", "serf-test-seed"]);
});

test("a first `up` that creates no member names none", async () => {
  runAs("up --target **::network");
  const { outputs } = await deploy({ config: { joiners: "2" }, outputsOf: withSkippedCheck });
  expect(outputs).toMatchObject({ seed: null, joiners: [], host: null, members: [] });
});

test("the preview of a partial run does not know the members", async () => {
  runAs("preview --target **::joiner-1");
  const { outputs } = await deploy({ ...incompleteCluster(), preview: true });
  expect([outputs["members"], outputs["joiners"]]).toEqual([undefined, undefined]);
});

test("the check allows for the members of a removed engine, and keeps its input once they are gone", async () => {
  const [a, b] = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
  const registry = "registry.example:5000/serf";
  const onA = {
    config: { engines: JSON.stringify([a]), registry, gossipPort: "auto", rpcPort: "auto" },
  };
  const labels = [{ label: "serf.engine", value: "b" }];
  // So that the preview knows the IDs of the other members.
  const others = (await deploy(onA)).declared.filter(({ name }) => name !== "convergence");
  const state = stateOf([
    ...others.map(({ type, name, inputs }) => [type, name, inputs] as const),
    [types.provider, "engine-b", b!],
    [types.container, "host-b", { name: "serf-test-host-b", labels }],
  ]);
  const offline = {
    ...onA,
    preview: true,
    engines: [downEngine()],
  };
  const removal = told((await deploy({ ...offline, state })).declared, "convergence");
  expect(removal["leaving"]).toEqual(["serf-test-host-b"]);
  const after = stateOf([[types.command, "convergence", { stdin: JSON.stringify(removal) }]]);
  expect(told((await deploy({ ...onA, state: after })).declared, "convergence")).toMatchObject({
    leaving: ["serf-test-host-b"],
  });
});
