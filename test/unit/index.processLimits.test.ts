// The program sets the members' process limits itself, since the Docker provider cannot.
import { afterEach, expect, test, vi } from "vitest";
import { Generations } from "../../lib/cluster/observe/generations.ts";
import { FakeEngine, refusal } from "./support/fakeEngine.ts";
import { runRelay } from "./support/fakeMembers.ts";
import { type Declared, labelsIn, ofType, stateOf, types } from "./support/mocks.ts";
import { addMember, deploy } from "./support/program.ts";

vi.mock(import("../../lib/docker/api.ts"), async (original) => {
  const real = await original();
  return { ...real, engineRetries: { ...real.engineRetries, timeout: 50, interval: 1 } };
});

afterEach(() => vi.restoreAllMocks());

const updateOf = (member: string) => `POST /containers/serf-test-${member}/update`;
const updatesOn = (engine: FakeEngine) =>
  engine.changes.filter((change) => change.endsWith("/update")).toSorted();

/** Deploys a stack whose containers appear on the engine as Pulumi creates them. */
function deployOn(engine: FakeEngine, config: Record<string, string>, declared: Declared[] = []) {
  const outputsOf = (resource: Declared) => {
    if (resource.type !== types.container) return undefined;
    const name = resource.inputs["name"] as string;
    runRelay(engine.addContainer(name, { labels: labelsIn(resource), run: () => "" }));
    return undefined;
  };
  return deploy({ config, engines: [engine], outputsOf }, declared);
}

test.for([
  ["process", ["joiner-1", "joiner-2", "seed"]],
  ["container", ["host", "joiner-1", "joiner-2", "seed"]],
] as const)(
  "with the host agent in a %s, each new container without a workload gets the limit once",
  async ([hostAgentIn, limited]) => {
    const engine = new FakeEngine();
    const seed = vi.fn();
    engine.answers[updateOf("seed")] = seed;
    const db = { count: 1, workload: { image: "a:1", port: 81, startTimeout: 1, minUptime: 0 } };
    await deployOn(engine, { joiners: "2", hostAgentIn, groups: JSON.stringify({ db }) });
    expect(updatesOn(engine)).toEqual(limited.map(updateOf));
    expect(seed.mock.calls).toMatchObject([[{ body: { PidsLimit: 128 } }]]);
  },
);

test("a refused limit is tried again", async () => {
  const engine = new FakeEngine();
  engine.answers[updateOf("seed")] = vi.fn().mockImplementationOnce(refusal(500, "it is busy"));
  await deployOn(engine, { joiners: "0" });
  expect(updatesOn(engine)).toEqual([updateOf("seed"), updateOf("seed")]);
});

test("a limit that cannot be set fails the up, after all members have started", async () => {
  const engine = new FakeEngine();
  engine.answers[updateOf("seed")] = refusal(500, "it is forbidden");
  const declared: Declared[] = [];
  await expect(deployOn(engine, { joiners: "2" }, declared)).rejects.toThrow(
    /^serf-test-seed has no process limit yet: .*it is forbidden.*$/,
  );
  expect(Object.keys(ofType(declared, types.container))).toHaveLength(3);
});

test("of the members that stay, only one that has lost its limit gets it again, and not in a preview", async () => {
  const engine = new FakeEngine();
  const state = stateOf([
    [types.provider, "default-engine", {}],
    addMember(engine, "seed", "seed", "172.30.0.2"),
    addMember(engine, "joiner", "joiner-1", "172.30.0.3"),
  ]);
  vi.spyOn(Generations.prototype, "lacksProcessLimit").mockImplementation((name) =>
    name.endsWith("joiner-1"),
  );
  const outputsOf = ({ type, name }: Declared) =>
    type === types.container ? { id: `${name}-former-id` } : undefined;
  const deployment = { config: { joiners: "1" }, state, engines: [engine], outputsOf };
  await deploy({ ...deployment, preview: true });
  expect(updatesOn(engine)).toEqual([]);
  await deploy(deployment);
  expect(updatesOn(engine)).toEqual([updateOf("joiner-1")]);
});
