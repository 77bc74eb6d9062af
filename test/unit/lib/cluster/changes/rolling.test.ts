import { beforeEach, describe, expect, test, vi } from "vitest";
import {
  changedMembers,
  rolloutSettings,
  workloadGroups,
} from "../../../../../lib/cluster/changes/rolling.ts";
import { Generations } from "../../../../../lib/cluster/observe/generations.ts";
import { containersOf, planAgents, specOf } from "../../../../../lib/cluster/plan/agents.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { enginesFrom } from "../../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { type AgentStartup, runningHostAgent } from "../../../../../lib/serf/process.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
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

/**
 * The changed members of a running cluster.
 *
 * @param found its containers; undefined for one that does not exist.
 */
function changed(
  config: Readonly<Record<string, string>> = {},
  found: Readonly<Record<string, { spec?: string; isRunning?: boolean } | undefined>> = {},
) {
  const settings = parseSettings({ joiners: "2", maxUnavailable: "1", ...config }, place);
  const nothing = readRecordedState([]);
  const agents = planAgents(planInput(settings, names), nothing);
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
  };
  const generations = new Generations(recorded, { inventory: { ...emptyInventory, containers } });
  return changedMembers(settings, names.hostAgentDir, agents, generations);
}

const other = { spec: "former" };

test("no member is changed when the cluster is as declared", () => {
  expect(changed()).toEqual({ fresh: [], replaced: [[], []] });
});

test("members with another description are replaced, the joiners first and the seed last", () => {
  const found = Object.fromEntries(all.map((name) => [name, other]));
  expect(changed({}, found).replaced).toEqual([all, []]);
});

test("on several engines all joiners are replaced before the agents of the hosts", () => {
  const host = "serf-test-host-a";
  const found = Object.fromEntries([...all, host].map((name) => [name, other]));
  const engines = JSON.stringify([{ name: "a", host: "tcp://a.example:2375" }]);
  const config = { engines, registry: "registry.example:5000/serf" };
  expect(changed(config, found).replaced).toEqual([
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
  expect(changed({}, found)).toEqual({
    fresh: ["serf-test-joiner-1", "serf-test-joiner-2"],
    replaced: [["serf-test-seed"], []],
  });
});

test.each([{}, { hostAgentIn: "container" }])(
  "the host agent is replaced last when it differs from its start, with %j",
  (config) => {
    runs(() => false);
    const found = { "serf-test-host": other, "serf-test-seed": other };
    expect(changed(config, found).replaced).toEqual([["serf-test-seed"], ["serf-test-host"]]);
  },
);

test.each(["7946", "7979"])(
  "its container is new when it is missing, with gossip port %s",
  (gossipPort) => {
    const found = { "serf-test-host": undefined, "serf-test-seed": other };
    expect(changed({ hostAgentIn: "container", gossipPort }, found)).toEqual({
      fresh: ["serf-test-host"],
      replaced: [["serf-test-seed"], []],
    });
  },
);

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
    expect(changed()).toEqual({ fresh: ["serf-test-host"], replaced: [[]] });
  });

  test("comes after a seed that gets another port", () => {
    vi.mocked(runningHostAgent).mockReturnValue(undefined);
    expect(changed({ gossipPort: "7979" }, { "serf-test-seed": other })).toEqual({
      fresh: [],
      replaced: [["serf-test-seed"], ["serf-test-host"]],
    });
  });

  test("is ignored when the host does not join", () => {
    vi.mocked(runningHostAgent).mockReturnValue(undefined);
    expect(changed({ hostAgent: "false" })).toEqual({ fresh: [], replaced: [[]] });
  });
});

function rolling(config: Record<string, string>) {
  const settings = parseSettings(config, place);
  const agents = planAgents(planInput(settings, names), readRecordedState([]));
  return rolloutSettings(
    settings,
    names.hostAgentDir,
    labelsOf("serf", "test"),
    agents,
    enginesFrom(settings.engines, onlyEngine),
  );
}

test("two balancers are replaced one after the other, also if all members may be down at once", () => {
  const groups = JSON.stringify({ web: { count: 1, app: { image: "nginx:1", port: 80 } } });
  const balanced = (balancer: object) => rolling({ groups, balancer: JSON.stringify(balancer) });
  expect(balanced({ port: 80 }).serial).toEqual([]);
  expect(balanced({ port: 80, count: 2 })).toMatchObject({
    maxUnavailable: Infinity,
    serial: ["serf-test-balancer-1", "serf-test-balancer-2"],
  });
});

test("the host agent is queried where it runs, if the host joins", () => {
  const hostOf = (config: object) => rolling({ maxUnavailable: "1", ...config }).host;
  expect(hostOf({ hostAgent: "false" })).toBeUndefined();
  expect(hostOf({ hostAgentIn: "container" })).toMatchObject({
    view: { kind: "container", name: "serf-test-host" },
  });
});

describe("the groups with a workload", () => {
  /** @param found the containers of db from the first on, each with its age and whether it has the wanted spec. */
  function planned(workload: object | undefined, found: readonly [number, boolean][]) {
    const groups = JSON.stringify({ db: { count: 3, workload } });
    const settings = parseSettings({ groups, maxUnavailable: "2" }, place);
    const recorded = readRecordedState([]);
    const { joiners } = planAgents(planInput(settings, names), recorded);
    const members = joiners.filter(({ group }) => group === "db");
    const containers = found.map(([age, isWanted], index) => {
      const { name, container } = members[index]!;
      const spec = isWanted ? specOf(container) : "other";
      const labels = { "serf.spec": spec, "serf.generation": "1", "serf.workload": "db:1" };
      const state = { isRunning: true, created: 1000 - age };
      return { id: name, name, ...state, labels, published: [], engine: onlyEngine };
    });
    const inventory = { ...emptyInventory, containers };
    return workloadGroups(settings, joiners, new Generations(recorded, { inventory }));
  }

  const image = "db:1";

  test("change one member at a time if they have volumes, and have their own timeout", () => {
    expect(planned({ image }, [])).toMatchObject([{ name: "db", limit: 2, timeout: 65 }]);
    const workload = { image, volumes: { data: "/data" }, startTimeout: 300 };
    expect(planned(workload, [])).toMatchObject([{ limit: 1, timeout: 305 }]);
  });

  test("include one that is losing its workload", () => {
    expect(planned(undefined, [])).toEqual([]);
    expect(planned(undefined, [[1, false]])).toMatchObject([{ replaced: ["serf-test-db-1"] }]);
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
