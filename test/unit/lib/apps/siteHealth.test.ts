import { expect, onTestFinished, test, vi } from "vitest";
import { findUnhealthy } from "../../../../lib/apps/siteHealth.ts";
import { EngineError } from "../../../../lib/docker/api.ts";
import { type FakeContainer, FakeEngine } from "../../support/fakeEngine.ts";

test.each([
  ["running", []],
  ["paused", ["web-1 is paused"]],
  ["exited", ["web-1 exited with code 3"]],
] as const)("a worker that is %s is reported as %j", async (state, expected) => {
  const engine = new FakeEngine();
  engine.addContainer("app", { state, exitCode: 3 });
  const instance = { group: "web", id: "web-1", container: "app", engine, member: "member" };
  const failures = await findUnhealthy([
    { ...instance, check: undefined, minUptime: 0, startTimeout: 9 },
  ]);
  expect(failures).toEqual(expected.map((text) => expect.stringContaining(text) as string));
});

test.each([
  [2, []],
  [Infinity, [expect.stringContaining("HAProxy does not answer")]],
])("a balancer whose first %d answers take too long is reported as %j", async (slow, expected) => {
  let [now, questions] = [Date.now(), 0];
  const clock = vi.spyOn(Date, "now").mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const engine = new FakeEngine();
  const run = () => {
    if (++questions > slow) return JSON.stringify({ isConfigured: true, servers: [] });
    now += 11_000;
    throw new Error("did not answer in time");
  };
  engine.addContainer("balancer", { run });
  expect(await findUnhealthy([], [{ container: "balancer", engine }])).toEqual(expected);
});

test("a removed container is reported, but an engine that is down is an error", async () => {
  const instance = { group: "web", id: "web-1", container: "app", member: "member" };
  const findOn = (engine: FakeEngine) =>
    findUnhealthy([{ ...instance, engine, check: undefined, minUptime: 0, startTimeout: 9 }]);
  expect(await findOn(new FakeEngine())).toEqual([
    expect.stringContaining("web-1 has no container"),
  ]);
  await expect(findOn(Object.assign(new FakeEngine(), { isDown: true }))).rejects.toThrow(
    EngineError,
  );
});

test.each([
  ["its member", "cluster", "running", "member"],
  ["another agent while its member is down", "cluster", "exited", "seed"],
  ["the balancer on a network of its own", "own", "running", "balancer"],
] as const)("an instance is probed from %s", async (_, network, state, prober) => {
  const engine = new FakeEngine();
  const probers: string[] = [];
  const addAgent = (name: string, role: string, fields: Partial<FakeContainer> = {}) =>
    engine.addContainer(name, {
      labels: { "serf.role": role },
      addresses: { cluster: "10.9.0.2" },
      serve: (_, stdio) => {
        probers.push(name);
        stdio.write("tunnel: connected\n");
      },
      ...fields,
    });
  engine.addContainer("app", { addresses: { [network]: "10.9.0.9" } });
  addAgent("balancer", "joiner", { addresses: { cluster: "10.9.0.3", own: "10.8.0.3" } });
  addAgent("member", "joiner", { state });
  addAgent("seed", "seed");
  const instance = { group: "web", id: "web-1", container: "app", engine, member: "member" };
  const failures = await findUnhealthy([
    { ...instance, check: { port: 80 }, minUptime: 0, startTimeout: 1 },
  ]);
  expect({ failures, probers }).toEqual({ failures: [], probers: [prober] });
});
