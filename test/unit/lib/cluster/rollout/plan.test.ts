import { beforeEach, describe, expect, test, vi } from "vitest";
import { leaveInputOf } from "../../../../../lib/cluster/rollout/leaveOrder.ts";
import { planGraph } from "../../../../../lib/cluster/rollout/plan.ts";
import { watchedCluster } from "../../../../../lib/cluster/rollout/watch.ts";
import { simulate } from "../../../../../lib/cluster/rollout/simulate.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { agentDrift } from "../../../../../lib/cluster/observe/observedCluster.ts";
import { containersOf, planAgents, specOf } from "../../../../../lib/cluster/plan/agents.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { storedEngines } from "../../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { containerType } from "../../../../../lib/naming/resourceTypes.ts";
import { parsePulumiArguments } from "../../../../../lib/pulumi/pulumiCommand.ts";
import { type AgentStartup, runningHostAgent } from "../../../../../lib/serf/process.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { stateOf } from "../../../support/mocks.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

vi.mock("../../../../../lib/serf/process.ts", async (original) => ({
  ...(await original<object>()),
  runningHostAgent: vi.fn(),
}));

/** The host agent as a process, by the generation that it was started with. */
const runs = (isAsStarted: (startup: AgentStartup) => boolean) =>
  vi.mocked(runningHostAgent).mockReturnValue({ isAsStarted });

beforeEach(() => {
  runs(() => true);
});

const names = namesOf("serf", "test");
const all = ["joiner-1", "joiner-2", "seed"].map((name) => `serf-test-${name}`);

const nothing = readRecordedState([]);

function inputOf(config: Readonly<Record<string, string>>) {
  const input = planInput(parseSettings(config, place), names);
  const owner = { labels: labelsOf("serf", "test"), recorded: new Set<string>() };
  return {
    ...input,
    owner,
    recorded: nothing,
    agents: planAgents(input, nothing),
    generations: new Generations(nothing),
  };
}

function graphOf(input: ReturnType<typeof inputOf>) {
  const { seed, joiners, hosts } = input.agents;
  return planGraph(input, [seed, ...joiners, ...hosts]);
}

/**
 * The steps in which the expected members of a running cluster change.
 *
 * @param found its containers; undefined for one that does not exist.
 */
function changed(
  config: Readonly<Record<string, string>> = {},
  found: Readonly<Record<string, { spec?: string; isRunning?: boolean } | undefined>> = {},
) {
  const input = inputOf({ joiners: "2", maxUnavailable: "9", ...config });
  const { agents } = input;
  const wanted = containersOf(agents);
  const containers = [...wanted].flatMap(([name, container]) => {
    const { spec = specOf(container), isRunning = true } = found[name] ?? {};
    if (name in found && found[name] === undefined) return [];
    const labels = { "serf.spec": spec, "serf.generation": "1" };
    return [{ id: name, name, isRunning, labels, published: [], engine: onlyEngine }];
  });
  const recorded = {
    ...nothing,
    containers: new Map([...wanted.keys()].map((name) => [name, "1"])),
    hostProcess: "1",
    endpoint: "127.0.0.1:7946",
  };
  const generations = new Generations(recorded, { inventory: { ...emptyInventory, containers } });
  const graph = graphOf({ ...input, generations });
  const expected = graph.groups
    .flatMap(({ members }) => members)
    .filter(({ isExpected }) => isExpected);
  const isDown = (name: string) => wanted.has(name) && !generations.runs(name);
  return simulate(
    graph,
    new Map(expected.map(({ name, isNew }) => [name, isNew || isDown(name) ? "gone" : "up"])),
  );
}

const other = { spec: "former" };

test("no member is changed when the cluster is as declared", () => {
  expect(changed()).toEqual([]);
});

test("without a limit too, members that do not answer are replaced one at a time", () => {
  const input = inputOf({ joiners: "2" });
  const silent = all.slice(0, 2);
  const drifted = new Map(silent.map((name) => [name, [agentDrift.silent]]));
  const containers = all.map((name) => ({
    id: name,
    name,
    isRunning: true,
    labels: {},
    published: [],
    engine: onlyEngine,
  }));
  const generations = new Generations(nothing, {
    inventory: { ...emptyInventory, containers },
    drifted,
  });
  const health = new Map(silent.map((name) => [name, "unknown" as const]));
  expect(simulate(graphOf({ ...input, generations }), health)).toEqual(
    silent.map((name) => [name]),
  );
});

test("members with another description are replaced, the joiners first and the seed last", () => {
  const found = Object.fromEntries(all.map((name) => [name, other]));
  expect(changed({}, found)).toEqual([all]);
});

test("on several engines all joiners are replaced before the agents of the hosts", () => {
  const host = "serf-test-host-a";
  const found = Object.fromEntries([...all, host].map((name) => [name, other]));
  const engines = JSON.stringify([{ name: "a", host: "tcp://a.example:2375" }]);
  const config = { engines, registry: "registry.example:5000/serf" };
  expect(changed(config, found)).toEqual([
    ["serf-test-joiner-1", "serf-test-joiner-2"],
    [host, "serf-test-seed"],
  ]);
});

test("a missing or stopped member is new, and does not wait", () => {
  const found = {
    "serf-test-joiner-1": undefined,
    "serf-test-joiner-2": { isRunning: false, ...other },
    "serf-test-seed": other,
  };
  expect(changed({}, found)).toEqual([
    ["serf-test-joiner-1", "serf-test-joiner-2"],
    ["serf-test-seed"],
  ]);
});

test.each([{}, { hostAgentIn: "container" }])(
  "the host agent is replaced last when it differs from its start, with %j",
  (config) => {
    runs(() => false);
    const found = { "serf-test-host": other, "serf-test-seed": other };
    expect(changed(config, found)).toEqual([["serf-test-seed"], ["serf-test-host"]]);
  },
);

test.each([
  ["7946", ["host", "seed"]],
  ["7979", ["seed", "host"]],
])("its container is new when it is missing, with gossip port %s", (gossipPort, expected) => {
  const found = { "serf-test-host": undefined, "serf-test-seed": other };
  expect(changed({ hostAgentIn: "container", gossipPort }, found)).toEqual(
    expected.map((name) => [`serf-test-${name}`]),
  );
});

describe("the host agent that is a process", () => {
  test("is compared with its recorded start", () => {
    const startups: AgentStartup[] = [];
    runs((startup) => startups.push(startup) > 0);
    changed({ profile: "wan" });
    expect(startups).toEqual([
      {
        args: ["-node=serf-test-host", "-bind=172.30.0.1:7946", "-profile=wan"],
        // It is not observed here.
        generation: "2",
        image: expect.stringMatching(/^serf-test:/) as string,
      },
    ]);
  });

  test("is new when it is dead", () => {
    vi.mocked(runningHostAgent).mockReturnValue(undefined);
    expect(changed()).toEqual([["serf-test-host"]]);
  });

  test("comes after a seed that gets another port", () => {
    vi.mocked(runningHostAgent).mockReturnValue(undefined);
    expect(changed({ gossipPort: "7979" }, { "serf-test-seed": other })).toEqual([
      ["serf-test-seed"],
      ["serf-test-host"],
    ]);
  });

  test("is ignored when the host does not join", () => {
    vi.mocked(runningHostAgent).mockReturnValue(undefined);
    expect(changed({ hostAgent: "false" })).toEqual([]);
  });
});

test("two balancers are replaced one after the other, also if all members may be down at once", () => {
  const groups = JSON.stringify({ web: { count: 1, app: { image: "nginx:1", port: 80 } } });
  const serial = (balancer: object) =>
    graphOf(inputOf({ groups, balancer: JSON.stringify(balancer) })).groups.filter(
      ({ isSerial }) => isSerial,
    );
  expect(serial({ port: 80 })).toEqual([]);
  expect(serial({ port: 80, count: 2 })).toMatchObject([
    { members: [{ name: "serf-test-balancer-1" }, { name: "serf-test-balancer-2" }] },
  ]);
});

test("the host agent is watched if the host joins", () => {
  expect(watchedCluster(inputOf({ hostAgent: "false" })).host).toBeUndefined();
  expect(watchedCluster(inputOf({})).host).toMatchObject({
    view: { kind: "host", name: "serf-test-host" },
  });
});

test("a rolling change counts the members on a removed engine", () => {
  const [a, b, c] = ["a", "b", "c"].map((name) => ({ name, host: `tcp://${name}:2375` }));
  const input = inputOf({
    engines: JSON.stringify([a, b]),
    registry: "registry.example:5000/serf",
  });
  const { engines } = watchedCluster({ ...input, recorded: { ...nothing, engineHosts: [b!, c!] } });
  expect(storedEngines(engines)).toEqual([a, b, c]);
});

test("with a limit joiners leave in queues, and those that had a queue keep it without the limit", () => {
  const queues = (maxUnavailable: string, recorded: readonly string[] = []) => {
    const input = inputOf({ joiners: "3", maxUnavailable });
    const recordedCommands = new Set(recorded.map((joiner) => `${joiner}-departure`));
    const context = { ...input, labels: input.owner.labels, recordedCommands };
    return input.agents.joiners.map((joiner, index) => leaveInputOf(context, joiner, index)?.turn);
  };
  expect(queues("all")).toEqual([undefined, undefined, undefined]);
  expect(queues("1")).toEqual([0, 0, 0]);
  expect(queues("2")).toEqual([0, 1, 0]);
  expect(queues("all", ["joiner-2", "joiner-3"])).toEqual([undefined, 1, 2]);
});

describe("the groups with a workload", () => {
  /** @param found the containers of db from the first on, each with its age and whether it has the wanted spec. */
  function planned(workload: object | undefined, found: readonly [number, boolean][]) {
    const groups = JSON.stringify({ db: { count: 3, workload } });
    const input = inputOf({ groups, maxUnavailable: "2" });
    const { joiners } = input.agents;
    const members = joiners.filter(({ group }) => group === "db");
    const containers = found.map(([age, isWanted], index) => {
      const { name, container } = members[index]!;
      const spec = isWanted ? specOf(container) : "other";
      const labels = { "serf.spec": spec, "serf.generation": "1", "serf.workload": "db:1" };
      const state = { isRunning: true, created: 1000 - age };
      return { id: name, name, ...state, labels, published: [], engine: onlyEngine };
    });
    const inventory = { ...emptyInventory, containers };
    return graphOf({
      ...input,
      generations: new Generations(nothing, { inventory }),
    }).groups.filter(({ hasWorkload }) => hasWorkload);
  }

  const image = "db:1";

  test("change one member at a time if they have volumes, and have their own timeout", () => {
    expect(planned({ image }, [])).toMatchObject([{ name: "db", isSerial: false, timeout: 65 }]);
    const workload = { image, volumes: { data: "/data" }, startTimeout: 300 };
    expect(planned(workload, [])).toMatchObject([{ isSerial: true, timeout: 305 }]);
  });

  test.each([
    [true, 1],
    [false, 9],
  ])(
    "are reverted (%s) only if the member with another spec is the newer one",
    (isReverted, age) => {
      const found: [number, boolean][] = [
        [age, false],
        [5, true],
      ];
      expect(planned({ image }, found)).toMatchObject([{ isReverted }]);
    },
  );
});

test.each([
  ["--replace", "isExpected"],
  ["--exclude", "isSkipped"],
] as const)("%s finds its member in the state as a program gets it", (option, flag) => {
  const input = inputOf({ joiners: "2", hostAgent: "false" });
  const wanted = [...containersOf(input.agents)];
  const containers = wanted.map(([name, container]) => {
    const labels = { "serf.spec": specOf(container), "serf.generation": "1" };
    return { id: `id-${name}`, name, isRunning: true, labels, published: [], engine: onlyEngine };
  });
  const recorded = {
    ...readRecordedState(
      stateOf(
        containers.map(({ id, name }) => [
          containerType,
          name.replace("serf-test", "app"),
          { id, name },
        ]),
      ),
    ),
    containers: new Map(wanted.map(([name]) => [name, "1"])),
  };
  const generations = new Generations(recorded, { inventory: { ...emptyInventory, containers } });
  const command = parsePulumiArguments(["up", option, "**:Container::app-joiner-2"]);

  // As in a `SerfCluster` named `app`.
  const members = [input.agents.seed, ...input.agents.joiners].map((member) => ({
    ...member,
    id: `app-${member.id}`,
  }));
  const { groups } = planGraph({ ...input, recorded, generations, command }, members);

  const flagged = groups.flatMap(({ members }) => members).filter((member) => member[flag]);
  expect(flagged.map(({ name }) => name)).toEqual(["serf-test-joiner-2"]);
});
