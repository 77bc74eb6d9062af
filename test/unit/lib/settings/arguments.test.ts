import { describe, expect, test } from "vitest";
import { configurationOf } from "../../../../lib/settings/arguments.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { place } from "../../support/settings.ts";

test("arguments are read as a stack's configuration is", () => {
  const args = {
    joiners: 2,
    groups: { web: { count: 1, tags: { rack: "a7" } } },
    hostAgent: undefined,
    limits: { cpus: 0.5 },
  };
  const settings = parseSettings(configurationOf(args, expect.unreachable), place);
  expect(settings.groups.map(({ name, count }) => [name, count])).toEqual([
    ["joiner", 2],
    ["web", 1],
  ]);
  expect(settings.limits).toEqual({ memory: 128, cpus: 0.5 });
  expect([settings.hostAgent, settings.hostAgentIn]).toEqual([false, "container"]);
});

test("a setting that makes no sense there is refused with the reason", () => {
  const errors: string[] = [];
  configurationOf({ protect: true, joiners: 1, ttl: undefined }, (error) => errors.push(error));
  expect(errors).toEqual(["protect is not an argument: Pulumi's option protect does that"]);
});

describe("beyond one engine, arguments with only one valid value may be omitted", () => {
  const registry = "registry.example:5000/serf";

  test("the hosts' agents of services join", () => {
    const args = { swarm: "services", registry };
    const settings = parseSettings(configurationOf(args, expect.unreachable), place);
    expect(settings.hostAgent).toBe(true);
  });

  test("those of several engines join if they are wanted", () => {
    const engines = [{ name: "a", host: "tcp://a.example" }];
    for (const hostAgent of [undefined, true]) {
      const args = { engines, registry, hostAgent };
      const settings = parseSettings(configurationOf(args, expect.unreachable), place);
      expect(settings.hostAgent).toBe(hostAgent ?? false);
    }
  });
});
