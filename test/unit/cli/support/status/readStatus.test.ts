import { expect, test, vi } from "vitest";
import type { Stack } from "../../../../../cli/support/stack/state.ts";
import { look } from "../../../../../cli/support/status/readStatus.ts";

const balancer = (name: string) => ({ name, engine: undefined });

vi.mock("../../../../../cli/support/drift/inspect.ts", () => ({
  isComplete: () => true,
  inspectForDrift: () =>
    Promise.resolve({
      expected: [],
      members: [],
      containers: [],
      views: [],
      balancers: ["one", "two", "three"].map(balancer),
      faults: [],
    }),
}));

vi.mock("../../../../../cli/support/data.ts", () => ({ stackData: () => Promise.resolve([]) }));

vi.mock("../../../../../lib/apps/servers.ts", async (original) => {
  const server = { backend: "web", member: "web-1", address: "10.0.0.9", port: 80, check: "" };
  const down = { ...server, status: "down", sessions: 0, rate: 2, failed: 0 };
  const unless =
    <T>(silent: string, answer: T) =>
    (name: string) =>
      name === silent ? Promise.reject(new Error("no answer")) : Promise.resolve(answer);
  return {
    ...(await original<object>()),
    balancedServers: unless("two", [down]),
    openConnections: unless("three", { open: 1, most: 10 }),
    hostCertificates: () => Promise.reject(new Error("an older version")),
  };
});

test("the balancers' reports are merged, and a balancer that reports no servers is named", async () => {
  expect(await look({ resources: [] } as unknown as Stack)).toMatchObject({
    silent: ["two"],
    waiting: [{ member: "web-1", rate: 4 }],
    connections: { open: 2, most: 20 },
    certificates: undefined,
  });
});
