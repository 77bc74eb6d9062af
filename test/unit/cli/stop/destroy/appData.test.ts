// Which data of apps `npm stop` removes, and what it says about the rest.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { destroy } from "../../../../../cli/stop/destroy.ts";
import { removeLost } from "../../../../../cli/stop/lostState.ts";
import { runPulumi } from "../../../../../cli/backend/runPulumi.ts";
import { backendName } from "../../../../../lib/pulumi/backend.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { stateOf, types } from "../../../support/mocks.ts";
import { stackWith } from "../../../../support/invoke.ts";

vi.mock("../../../../../cli/pulumi/deploy.ts", () => ({
  deploy: () => Promise.resolve(0),
}));
vi.mock(import("../../../../../cli/backend/runPulumi.ts"), async (original) => ({
  ...(await original()),
  runPulumi: vi.fn(),
}));

const data = "serf-test-db-1-data";
const groups = { db: { count: 1, app: { image: "db:1", volumes: { data: "/data" } } } };
const resources = stateOf([[types.provider, "default-engine", {}]]).map((provider) => ({
  ...provider,
  id: "own",
}));
const note = `Stack test keeps data in the volume ${data}, for groups that start again. \`docker volume rm ${data}\` deletes`;

let engine: FakeEngine;
let printed: string[];

beforeEach(() => {
  engine = new FakeEngine();
  printed = [];
  vi.spyOn(console, "log").mockImplementation((line: string) => printed.push(line));
  vi.mocked(runPulumi).mockResolvedValue('{"deployment":null}');
});

afterEach(() => vi.restoreAllMocks());

const deployed = (config = {}) =>
  stackWith({ engines: [engine], config: { groups, ...config }, resources });
const stopped = (config = {}) => ({ ...deployed(config), resources: [] });
const volumes = () => engine.volumes.map(({ name }) => name);

function addData(state: string, backend = backendName(deployed().env)): void {
  engine.addVolume(data, { ...labels, "serf.state": state, "serf.backend": backend });
}

test.each(["own", "earlier"])(
  "a destroy keeps the data of the %s state without --volumes",
  async (state) => {
    addData(state);
    await destroy(deployed());
    expect(volumes()).toEqual([data]);
    expect(printed.join()).toContain(note);
    await destroy(deployed({ retainData: true }), true);
    expect(volumes()).toEqual([data]);
    expect(printed.join()).not.toContain("Deleted");
    await destroy(deployed(), true);
    expect(volumes()).toEqual([]);
    expect(printed.at(-1)).toBe(`Deleted the data in ${data}.`);
  },
);

test("the data of a stopped stack is removed only with --volumes and --yes", async () => {
  addData("earlier");
  await removeLost(stopped(), { yes: true, states: [] });
  expect(printed.join()).toContain(note);
  const consent = { yes: true, removesData: true, states: [] };
  await expect(removeLost(stopped(), { ...consent, yes: false })).rejects.toThrow(
    "`npm stop -- --stack test --yes --volumes` removes all of it.",
  );
  expect(printed.at(-1)).toMatch(/^Stack test is not up, but has data\./);
  await removeLost(stopped({ retainData: true }), consent);
  await expect(removeLost(stopped({ protect: true }), consent)).rejects.toThrow("is protected");
  expect(volumes()).toEqual([data]);
  await removeLost(stopped(), consent);
  expect(volumes()).toEqual([]);
});

test("the data of another backend's state is removed only if that state is named", async () => {
  addData("theirs", "s3://team");
  const consent = { yes: true, removesData: true, states: [] };
  await expect(removeLost(stopped(), consent)).rejects.toThrow("--state theirs");
  await destroy(deployed(), true);
  expect(printed.join()).toMatch(/Not removed, since they belong to .*--state theirs/);
  expect(volumes()).toEqual([data]);
  await destroy(deployed(), true, ["theirs"]);
  expect(volumes()).toEqual([]);
});

test("a volume that the user has created stays even with --volumes, and the user is told", async () => {
  engine.addVolume(data);
  await destroy(deployed(), true);
  expect(volumes()).toEqual([data]);
  expect(printed.join()).toContain(`they do not have the labels of the stack: ${data}`);
});

test("a state that would delete an app's volume is told to retain it first", async () => {
  addData("own");
  const [volume] = stateOf([[types.volume, "db-1-data", { name: data }]]);
  const recorded = [...resources, { ...volume!, id: data }];
  const exported = JSON.stringify({ deployment: { resources: recorded } });
  vi.mocked(runPulumi).mockClear().mockResolvedValueOnce(exported);
  await destroy({ ...deployed(), resources: recorded });
  const [, , options] = vi.mocked(runPulumi).mock.calls.find(([args]) => args[1] === "import")!;
  expect(JSON.parse(options!.input!)).toMatchObject({
    deployment: { resources: [{}, { id: data, retainOnDelete: true }] },
  });
});
