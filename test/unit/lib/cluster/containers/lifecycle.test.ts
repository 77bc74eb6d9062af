import { beforeEach, expect, test, vi } from "vitest";
import {
  logsOfExited,
  reloadAgent,
  removeContainers,
  retryUnstarted,
  findUnstarted,
} from "../../../../../lib/cluster/containers/lifecycle.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import type { FoundContainer } from "../../../../../lib/docker/found.ts";
import { FakeEngine, frame } from "../../../support/fakeEngine.ts";

vi.mock("../../../../../lib/host/run.ts", async (original) => ({
  ...(await original<object>()),
  // The fake agents need no time to leave.
  pause: () => Promise.resolve(),
}));

let fake: FakeEngine;

beforeEach(async () => {
  fake = await FakeEngine.start();
});

const container = (id: string, state = "running"): FoundContainer => ({
  id,
  name: id,
  state,
  isRunning: state === "running",
  labels: {},
  networks: ["net"],
  published: [],
  engine: clientEngine(),
});

const running = (count: number) => Array.from({ length: count }, (_, at) => container(`c${at}`));

function engineOf(version: string, containers: readonly FoundContainer[]): void {
  const done = { status: 204, body: "" };
  fake.answers = {
    "GET /v1.41/version": { body: JSON.stringify({ Version: version }) },
    "POST /v1.41/networks/net/disconnect": done,
    ...Object.fromEntries(
      containers.flatMap(({ id }) => [
        [`POST /v1.41/containers/${id}/kill?signal=SIGUSR1`, done],
        [`POST /v1.41/containers/${id}/stop?t=10`, done],
        [`DELETE /v1.41/containers/${id}?force=1&v=1`, done],
      ]),
    ),
  };
}

const received = (what: string) =>
  fake.asked.filter(({ request }) => request.includes(what)).length;

test("a member with a workload is not sent SIGUSR1 or SIGUSR2, which belong to the workload", async () => {
  const member = { id: "web", labels: { "serf.workload": "nginx" }, engine: clientEngine() };
  fake.answers = { "POST /v1.41/containers/web/kill?signal=62": { status: 204, body: "" } };
  await reloadAgent(member);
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
    const many = running(9);
    engineOf(version, many);
    await removeContainers(clientEngine(), many);
    expect(received("signal=SIGUSR1")).toBe(9);
    expect(received("/disconnect")).toBe(out);
    expect(received("/stop")).toBe(9);
    expect(received("DELETE")).toBe(9);
  },
);

test("a few are simply stopped and removed", async () => {
  const few = running(8);
  engineOf("20.10.24", few);
  await removeContainers(clientEngine(), few);
  expect(fake.asked).toHaveLength(16);
});

test("an error includes the logs of up to three containers that exited or restarted", async () => {
  const absent = { status: 404, body: "{}" };
  const queryContainers = (name: string, Running: boolean, RestartCount: number, log = "") => {
    const state = { Name: `/${name}`, State: { Running }, RestartCount };
    return {
      [`GET /v1.41/containers/${name}/json`]: { body: JSON.stringify(state) },
      [`GET /v1.41/containers/${name}/archive?path=%2Frun%2Fsecrets`]: absent,
      [`GET /v1.41/containers/${name}/archive?path=%2Fetc%2Fserf%2Fconfig`]: absent,
      [`GET /v1.41/containers/${name}/logs?stdout=1&stderr=1&tail=200`]: {
        type: "application/octet-stream",
        body: frame(2, Buffer.from(log)),
      },
    };
  };
  fake.answers = {
    "GET /v1.41/containers/gone/json": { status: 404, body: '{"message":"No such container"}' },
    ...queryContainers("well", true, 0),
    ...queryContainers("a", true, 3, "no such tag\n"),
    ...queryContainers("b", false, 0, "one\ntwo\nserf |     [INFO] agent: shutdown complete\n"),
    ...queryContainers("c", false, 0),
    ...queryContainers("d", false, 0, "one more"),
  };
  expect(await logsOfExited(clientEngine(), ["gone", "well"])).toBe("");
  expect(await logsOfExited(clientEngine(), ["gone", "well", "a", "b", "c", "d"])).toBe(
    "\nThe container a exited and was restarted 3 times, and its log ends:\n  no such tag" +
      "\nThe container b is not running, and its log ends:\n  one\n  two" +
      "\nThe container c is not running, and its log is empty.",
  );
});

test("only containers that failed to start because of a missing network are started again", async () => {
  const [lost, stuck] = [container("lost", "exited"), container("stuck", "exited")];
  const inspected = (text: string) => ({ body: JSON.stringify({ State: { Error: text } }) });
  fake.answers = {
    "GET /v1.41/containers/stopped/json": inspected(""),
    "GET /v1.41/containers/lost/json": inspected("network 0gl4iheg3v2t not found"),
    "GET /v1.41/containers/stuck/json": inspected("attaching to network failed"),
    "POST /v1.41/containers/lost/start": { status: 204, body: "" },
    "POST /v1.41/containers/stuck/start": { status: 500, body: '{"message":"no"}' },
  };
  const others = [container("runs"), container("stopped", "exited")];
  const unstarted = await findUnstarted([...others, lost, stuck]);
  expect(unstarted).toEqual([lost, stuck]);
  expect(await retryUnstarted(unstarted)).toEqual([lost]);
});
