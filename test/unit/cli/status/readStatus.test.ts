import { expect, test, vi } from "vitest";
import { stackSettings } from "../../../../cli/stack/settings.ts";
import type { Stack } from "../../../../cli/stack/state.ts";
import { readStatus } from "../../../../cli/status/readStatus.ts";
import { onlyEngine } from "../../support/engines.ts";

const balancer = (name: string) => ({ name, engine: onlyEngine });

vi.mock("../../../../cli/drift/topology.ts", () => ({
  topologyOf: () => ({
    isComplete: true,
    inspect: () =>
      Promise.resolve({
        expected: [{ name: "api.1", tags: { role: "api" } }],
        members: [],
        containers: [],
        views: [],
        balancers: ["one", "two", "three", "hung", "new", "outdated"].map(balancer),
        faults: [],
      }),
    readReleases: () => Promise.resolve({}),
    listVolumes: () => Promise.resolve([]),
  }),
}));

vi.mock("../../../../lib/apps/balancer/control.ts", () => {
  const server = { backend: "web", member: "web-1", address: "10.0.0.9", port: 80, check: "" };
  const down = { ...server, status: "down", sessions: 0, rate: 2, failed: 0 };
  const ofService = (group: string) => ({ ...down, backend: group, member: `${group}.internal` });
  const servers = [down, ofService("api"), ofService("removed")];
  const serving = { isConfigured: true, servers, connections: { open: 1, most: 10 } };
  const statuses: Record<string, object> = {
    one: serving,
    three: serving,
    hung: { isConfigured: true, failure: "HAProxy does not answer" },
    new: { isConfigured: false },
    outdated: { isConfigured: true },
  };
  return {
    balancerStatus: (_: unknown, name: string) =>
      name in statuses ? Promise.resolve(statuses[name]) : Promise.reject(new Error("no answer")),
  };
});

const stack = {
  resources: [],
  settings: stackSettings({}),
  engine: onlyEngine,
  engines: [onlyEngine],
} as unknown as Stack;

test("the balancers' reports are merged, and a balancer that serves nothing is named", async () => {
  expect(await readStatus(stack)).toMatchObject({
    silent: ["two", "hung", "new"],
    unconfigured: ["new"],
    waiting: expect.arrayContaining([
      expect.objectContaining({ member: "web-1", rate: 4 }),
    ]) as unknown,
    connections: { open: 2, most: 20 },
    certificates: undefined,
  });
});

test("the last server of a service whose count is 0 is not waited for", async () => {
  const { waiting } = await readStatus(stack);
  expect(waiting.map(({ member }) => member)).toEqual(["web-1", "api.internal"]);
});
