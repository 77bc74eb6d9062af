import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { healthRows, unreadyWorkloads } from "../../../../../cli/drift/health.ts";
import {
  awaitWorkloads,
  readyTimeouts,
  whyWorkloadIsNotReady,
} from "../../../../../lib/cluster/containers/readiness.ts";
import { waitForCluster } from "../../../../../lib/cluster/membership/convergence.ts";
import { closeViews, containerView } from "../../../../../lib/cluster/membership/views.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { workloadLabel } from "../../../../../lib/naming/labels.ts";
import { memberProgram } from "../../../../../lib/naming/names.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { skipWaits } from "../../../support/clock.ts";
import { labels } from "../../../support/cluster.ts";
import { type FakeContainer, FakeEngine } from "../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../support/fakeMembers.ts";
import { place } from "../../../support/settings.ts";

vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: () => Promise.resolve(),
}));

const closedPort = "its workload does not accept connections at port 80";

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
  skipWaits();
});

afterEach(closeViews);

/** @param checks how many checks find its port closed. */
function addWorkload(name: string, checks: number, fields: Partial<FakeContainer> = {}) {
  return engine.addContainer(name, {
    labels: {
      ...labels,
      "serf.role": "joiner",
      "serf.group": name.split("-")[0]!,
      [workloadLabel]: "{}",
    },
    addresses: { "serf-test": "10.9.0.3" },
    run: (command) => {
      expect(command).toEqual([memberProgram, "ready", "--json"]);
      return checks-- > 0 ? JSON.stringify({ kind: "portClosed", text: closedPort }) : "";
    },
    ...fields,
  });
}

const wait = async (timeouts = { web: 20, slow: 20 }) =>
  await awaitWorkloads(await listContainers(engine, labels), timeouts);
const checksOf = (name: string) =>
  engine.requests.filter((request) => request === `POST /containers/${name}/exec`).length;

test("a workload is ready only if its check runs and has no objection", async () => {
  addWorkload("ready", 0);
  addWorkload("starting", 1);
  addWorkload("exited", 0, { state: "exited" });
  engine.addContainer("broken");
  const reasons = engine.containers.map(({ name }) => whyWorkloadIsNotReady({ name, engine }));
  const unknown = {
    kind: "uncheckable",
    text: "its workload cannot be checked",
  };
  expect(await Promise.all(reasons)).toEqual([
    undefined,
    { kind: "portClosed", text: closedPort },
    unknown,
    unknown,
  ]);
});

test.for([
  ['{"kind":"checkFailed","text":"hunter22 is wrong"}', "checkFailed"],
  ['{"kind":"waiting","text":"hunter\\u00322 is wrong"}', "waiting"],
  ['{"kind":"newer","text":"hunter22 is wrong"}', "opaque"],
  ["hunter22 is wrong\n", "opaque"],
] as const)("the reason %j loses its secret", async ([output, kind]) => {
  engine.addVolume("secrets").files.set("db", { content: "hunter22" });
  addWorkload("web", 0, { run: () => output, volumes: { "/run/secrets": "secrets" } });
  expect(await whyWorkloadIsNotReady({ name: "web", engine })).toEqual({
    kind,
    text: "[secret] is wrong",
  });
});

test("the wait ends when the last workload is ready, and checks no ready one again", async () => {
  addWorkload("quick", 0);
  addWorkload("slow", 3);
  await wait();
  expect([checksOf("quick"), checksOf("slow")]).toEqual([1, 4]);
});

test("at the deadline, the error names every workload that is not ready, with the logs of three", async () => {
  addWorkload("ready", 0);
  for (const index of [1, 2, 3, 4]) addWorkload(`web-${index}`, Infinity, { log: "no database\n" });
  const { message } = (await wait().catch((error: unknown) => error)) as Error;
  expect(message).toMatch(
    /^A workload is not ready after 20 s\.\nweb-1: .*\nIf it needs longer, raise groups.web.workload.startTimeout/s,
  );
  expect(message.match(/^\S+(?=: its workload)/gm)).toEqual(["web-1", "web-2", "web-3", "web-4"]);
  expect(message.match(/no database/g)).toHaveLength(3);
});

test("each group has its own deadline", async () => {
  addWorkload("slow", 60);
  await wait({ web: 5, slow: 300 });
  engine.containers = [];
  addWorkload("slow", 60);
  addWorkload("web", 60);
  await expect(wait({ web: 5, slow: 300 })).rejects.toThrow(/after 5 s.*groups.web/s);
});

test("a group gets its startTimeout and minUptime to become ready", () => {
  const group = (workload: object) => ({ count: 1, workload: { image: "a:1", ...workload } });
  const groups = JSON.stringify({
    usual: group({}),
    db: group({ startTimeout: 300, minUptime: 0 }),
    web: group({ startTimeout: 10 }),
  });
  const settings = parseSettings({ groups, convergenceTimeout: "40" }, place);
  expect(readyTimeouts(settings)).toEqual({ usual: 45, db: 300, web: 15 });
});

test("the log in an error has none of the workload's secrets", async () => {
  addWorkload("web", Infinity, { log: "password hunter2-2\n", volumes: { "/run/secrets": "own" } });
  engine.addVolume("own").files.set("password", { content: "hunter2-2" });
  await expect(wait()).rejects.toThrow(/password \[secret\]\n/);
});

test("a workload that keeps exiting fails the wait before the deadline", async () => {
  const web = addWorkload("web", Infinity, { log: "panic\n" });
  web.run = () => {
    web.restarts++;
    return closedPort;
  };
  await expect(wait()).rejects.toThrow(
    /^A workload keeps exiting\.\nweb: its container exited 3 times\. Its log ends:\n.*panic\nFix it .* again\.$/,
  );
});

test("restarts before the wait do not count", async () => {
  addWorkload("web", 3, { restarts: 10 });
  await wait();
  expect(checksOf("web")).toBe(4);
});

/** A cluster whose members see each other, whatever the workload does. */
function clusterWith(checks: number) {
  const seed = engine.addContainer("seed", {
    labels: { ...labels, "serf.role": "seed" },
    addresses: { "serf-test": "10.9.0.2" },
  });
  const web = addWorkload("web", checks);
  const view = () => [seed, web].map(memberIn);
  runAgent(web, view);
  const agent = runAgent(seed, view);
  const formed = waitForCluster({
    expected: view(),
    views: [containerView({ name: "seed", engine })],
    engines: [engine],
    network: "serf-test",
    labels,
    profile: "lan",
    timeout: 20,
    readyTimeouts: { web: 20 },
  });
  return { agent, formed };
}

test("the convergence check fails for a workload that is not ready, and does not join its member", async () => {
  const { agent, formed } = clusterWith(Infinity);
  await expect(formed).rejects.toThrow(`web: ${closedPort}`);
  expect(agent.commands).not.toContain("join");
});

test("the convergence check joins a member once its workload is ready", async () => {
  const { agent, formed } = clusterWith(2);
  expect(await formed).toHaveLength(2);
  expect(agent.commands).toContain("join");
});

test("a workload that is not ready, or is being restarted, is drift", async () => {
  addWorkload("ready", 0);
  addWorkload("closed", 1);
  addWorkload("crashed", 0, { state: "restarting" });
  const containers = await listContainers(engine, labels);
  const nothing = { expected: [], members: [], views: [], balancers: [], faults: [] };
  expect(await healthRows({ ...nothing, containers })).toMatchObject([
    { what: "workload of crashed", found: "has exited, and Docker is restarting it" },
    { what: "workload of closed", found: "does not accept connections at port 80" },
  ]);
});

test("a workload that was stopped after it was listed is not said to be restarting", async () => {
  addWorkload("stopped", 0, { state: "exited" });
  const [found] = await listContainers(engine, labels);
  const listed = { ...found!, isRunning: true, state: "running" };
  expect(await unreadyWorkloads([listed])).toEqual([{ member: "stopped", failure: "has exited" }]);
});

test("a crash loop is drift in each of its phases, and its exits come first", async () => {
  const startedAt = new Date().toISOString();
  addWorkload("crashed", 0, { state: "restarting", restarts: 4 });
  addWorkload("starting", 1, { restarts: 4, startedAt });
  addWorkload("ready", 0, { restarts: 4, startedAt });
  addWorkload("recovered", 0, { restarts: 4, startedAt: new Date(0).toISOString() });
  expect(await unreadyWorkloads(await listContainers(engine, labels))).toEqual([
    { member: "crashed", failure: "has exited 4 times, and Docker is restarting it" },
    {
      member: "starting",
      failure: "has exited 4 times, and now does not accept connections at port 80",
    },
    { member: "ready", failure: "has exited 4 times, and has only just been restarted" },
  ]);
});

test.each([
  ["portClosed", false, ["joinFirst", "`port`"]],
  ["portClosed", true, ["`port`"]],
  ["checkFailed", false, ["joinFirst"]],
  ["checkFailed", true, []],
  ["waiting", false, []],
])("the advice on %j with joinFirst %s names %j", async (kind, joinFirst, named) => {
  const env = [`SERF_WORKLOAD=${JSON.stringify({ joinFirst })}`];
  addWorkload("web", 0, { run: () => JSON.stringify({ kind, text: "any wording" }), env });
  const { message } = (await wait().catch((error: unknown) => error)) as Error;
  expect(message.match(/joinFirst|`port`/g) ?? []).toEqual(named);
});

test("the log in an error has the agent's errors, except those about a probe or a client", async () => {
  const log = [
    "serf | [ERR] agent.ipc: Failed to evaluate request: use of closed network connection",
    "serf | [ERR] memberlist: failed to receive: encryption is configured but remote state is not encrypted from=10.9.0.3:1",
    "serf | [ERR] memberlist: Received invalid msgType (255) from=10.9.0.3:1",
    "serf | [ERR] agent: Error joining",
    "unknown field",
  ].join("\n");
  addWorkload("web", Infinity, { log });
  await expect(wait()).rejects.toThrow(/ends:\n.*Error joining\n {2}unknown field\nIf it/);
});
