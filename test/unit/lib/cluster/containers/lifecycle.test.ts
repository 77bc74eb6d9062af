import { beforeEach, expect, test, vi } from "vitest";
import {
  agentContainers,
  logsOfExited,
  reloadAgent,
  removeContainers,
  retryUnstarted,
  findUnstarted,
} from "../../../../../lib/cluster/containers/lifecycle.ts";
import type { FoundContainer } from "../../../../../lib/docker/found.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { labelsOf } from "../../../../../lib/naming/labels.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";

vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  // The fake agents need no time to leave.
  pause: () => Promise.resolve(),
}));

let engine: FakeEngine;

beforeEach(() => {
  engine = new FakeEngine();
});

/** Adds running containers, and returns them as they are found. */
function running(count: number, labels = {}): Promise<FoundContainer[]> {
  engine.addNetwork("net");
  for (let at = 0; at < count; at++)
    engine.addContainer(`c${at}`, { labels, addresses: { net: `10.9.0.${at}` } });
  return listContainers(engine, {});
}

const received = (what: string) =>
  engine.requests.filter((request) => request.includes(what)).length;

test("a member with a workload is not sent SIGUSR1 or SIGUSR2, which belong to the workload", async () => {
  const [member] = await running(1, { "serf.workload": "nginx" });
  await reloadAgent(member!);
  expect([received("signal=62"), received("SIGUSR")]).toEqual([1, 0]);
});

test.each([
  ["20.10.24", 9],
  ["27.5.1", 9],
  ["28.0.0", 0],
  ["29.4.0", 0],
  ["dev", 9],
])(
  "many containers all leave; with engine %s, %d are disconnected from their network",
  async (version, out) => {
    const many = await running(9);
    engine.version = version;
    await removeContainers(engine, many);
    expect(received("signal=SIGUSR1")).toBe(9);
    expect(received("/disconnect")).toBe(out);
    expect(received("/stop")).toBe(9);
    expect(received("DELETE")).toBe(9);
  },
);

test("a few are simply stopped and removed", async () => {
  const few = await running(8);
  engine.version = "20.10.24";
  await removeContainers(engine, few);
  expect([received("/stop?t=10"), received("DELETE"), engine.changes.length]).toEqual([8, 8, 16]);
});

test("in any mix of containers, apps and jobs are first stopped in their own way, and get nothing else", async () => {
  const random = randomNumbers(1);
  const pick = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;
  for (let round = 0; round < 100; round++) {
    engine = new FakeEngine();
    engine.version = pick("20.10.24", "29.0.0");
    engine.addNetwork("net");
    for (let at = pick(3, 9, 30); at > 0; at--) {
      const role = pick("app", "job", "release", "joiner", "seed", "proxy");
      const fields = { labels: { "serf.role": role }, addresses: { net: `10.9.0.${at}` } };
      engine.addContainer(`${role}-${at}`, fields);
    }
    const all = await listContainers(engine, {});
    const apps = all.filter(({ id }) => /^(app|job|release)-/.test(id));
    await removeContainers(engine, all, pick("leave", "kill"));
    expect(new Set(engine.changes.slice(0, apps.length))).toEqual(
      new Set(apps.map(({ id }) => `POST /containers/${id}/stop`)),
    );
    expect(engine.changes.join()).not.toMatch(/(app|job|release)-\d+\/kill/);
    expect(engine.containers).toEqual([]);
  }
});

test("an error includes the logs of up to three containers that exited or restarted", async () => {
  engine.addContainer("well");
  engine.addContainer("a", { restarts: 3, log: "no such tag\n" });
  engine.addContainer("b", {
    state: "exited",
    log: "one\ntwo\nserf |     [INFO] agent: shutdown complete\n",
  });
  engine.addContainer("c", { state: "exited" });
  engine.addContainer("d", { state: "exited", log: "one more" });
  expect(await logsOfExited(engine, ["gone", "well"])).toBe("");
  expect(await logsOfExited(engine, ["gone", "well", "a", "b", "c", "d"])).toBe(
    "\nThe container a exited and was restarted 3 times, and its log ends:\n  no such tag" +
      "\nThe container b is not running, and its log ends:\n  one\n  two" +
      "\nThe container c is not running, and its log is empty.",
  );
});

test("only containers that failed to start because of a missing network are started again", async () => {
  engine.addContainer("runs");
  engine.addContainer("stopped", { state: "exited" });
  engine.addContainer("lost", { state: "exited", error: "network 0gl4iheg3v2t not found" });
  engine.addContainer("stuck", { state: "exited", error: "attaching to network failed" });
  engine.answers["POST /containers/stuck/start"] = refusal(500, "no");
  const unstarted = await findUnstarted(await listContainers(engine, {}));
  expect(unstarted).toMatchObject([{ name: "lost" }, { name: "stuck" }]);
  expect(await retryUnstarted(unstarted)).toMatchObject([{ name: "lost" }]);
});

test("a member with a workload gets the time to stop that its container has", async () => {
  await removeContainers(engine, await running(1, { "serf.workload": "nginx" }));
  expect([received("/stop"), received("/stop?t=")]).toEqual([1, 0]);
});

test("the members of a state without an identity do not include those of another state", async () => {
  const labels = labelsOf("serf", "test");
  engine.addContainer("own", { labels: { ...labels, "serf.role": "seed" } });
  engine.addContainer("other", {
    labels: { ...labelsOf("serf", "test", "other"), "serf.role": "seed" },
  });
  expect(await agentContainers(engine, labels)).toMatchObject([{ name: "own" }]);
});

test.each([0, 20])(
  "the log of a Node.js crash with %i properties begins with the file and the line",
  async (count) => {
    const lines = (length: number, text: string) => Array.from({ length }, () => text);
    const report = ["/app/server.js:3", "connect();", "^", "", "Error: no database"];
    const properties = lines(count, "  detail: undefined,");
    const frames = lines(10, "    at load (node:internal/modules:1:2)");
    const log = [...report, ...frames, ...properties, "Node.js v24.1.0"].join("\n");
    engine.addContainer("a", { state: "exited", log });
    const text = await logsOfExited(engine, ["a"]);
    expect(text).toContain("ends:\n  /app/server.js:3\n  connect();\n  ^\n  Error: no database\n");
    expect(text.match(/at load/g)).toHaveLength(1);
  },
);
