import { describe, expect, test } from "vitest";
import { containersOf, planAgents } from "../../../../../lib/cluster/plan/agents.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import type { FallbackImages } from "../../../../../lib/serf/image.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

function configured(config: Record<string, string>) {
  const groups = JSON.stringify({ web: { count: 1, tags: { rack: "b" } } });
  return parseSettings({ joiners: "1", groups, tags: '{"rack":"a"}', ...config }, place);
}

const plan = (config: Record<string, string> = {}, fallbacks: FallbackImages = {}) =>
  planAgents(
    planInput(configured(config), namesOf("serf", "test"), fallbacks),
    readRecordedState([]),
  );

describe("the join addresses", () => {
  test.each([
    ["ip", "172.30.0.2"],
    ["dns", "172.30.0.2"],
    ["gateway", "172.30.0.1:7946"],
  ])("with %s", (join, ofSeed) => {
    const { seedConfig, isHostFirst } = plan({ join, hostAgentIn: "container" });
    expect(seedConfig).toMatchObject({ group: "seed", join: [ofSeed] });
    expect(isHostFirst).toBe(join === "gateway");
  });
});

test("every agent in a container has the handlers", () => {
  const { seedConfig, hostGroup, joinerGroups } = plan({ hostAgentIn: "container" });
  const all = [seedConfig, hostGroup!, ...joinerGroups];
  expect(all.map(({ group }) => group)).toEqual(["seed", "host", "joiner", "web"]);
  for (const { eventHandlers } of all) {
    expect(eventHandlers).toEqual(["query:load=/usr/local/bin/handle load 5"]);
  }
});

test("a group's tags override the common tags, and its name is its role", () => {
  expect(plan().expected).toEqual([
    { name: "serf-test-seed", address: "172.30.0.2", tags: { rack: "a", role: "seed" } },
    { name: "serf-test-joiner-1", address: "172.30.0.3", tags: { rack: "a", role: "joiner" } },
    { name: "serf-test-web-1", address: "172.30.0.4", tags: { rack: "b", role: "web" } },
    {
      name: "serf-test-host",
      address: "172.30.0.1",
      port: 7946,
      tags: { rack: "a", role: "host" },
    },
  ]);
});

test("without the host agent no member expects it", () => {
  const names = plan({ hostAgent: "false" }).expected.map(({ name }) => name);
  expect(names).not.toContain("serf-test-host");
});

describe("the containers", () => {
  test("are those of all agents that run in one", () => {
    const names = ["serf-test-seed", "serf-test-joiner-1", "serf-test-web-1"];
    expect([...containersOf(plan()).keys()]).toEqual(names);
    const withHost = containersOf(plan({ hostAgentIn: "container" }));
    expect([...withHost.keys()]).toEqual([...names, "serf-test-host"]);
    expect(withHost.get("serf-test-host")).toMatchObject({ network: "host", rpcPort: 7373 });
  });

  test("have their group's image, or else the stack's", () => {
    const web = '{"web":{"count":1,"serfVersion":"0.10.4"}}';
    const { seed, joiners } = plan({ groups: web });
    expect(seed.container.image).toMatch(/^serf-test:[0-9a-f]{12}$/);
    expect(joiners[0]!.container.image).toBe(seed.container.image);
    expect(joiners[1]!.container.image).not.toBe(seed.container.image);
  });

  test("have another image with other substitute base images, unless all base images are configured", () => {
    const fallbacks = { builderImage: "own/go:1", runtimeImage: "own/base:1" };
    expect(plan({}, fallbacks).seed.container.image).not.toBe(plan().seed.container.image);
    const named = { builderImage: "a/go:1", runtimeImage: "a/base:1" };
    expect(plan(named, fallbacks).seed.container.image).toBe(plan(named).seed.container.image);
  });
});
