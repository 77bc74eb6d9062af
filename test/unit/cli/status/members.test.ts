import { expect, test } from "vitest";
import { membersOf } from "../../../../cli/status/members.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import { onlyEngine } from "../../support/engines.ts";

const member = (name: string, status: Member["status"] = "alive", app = "80"): Member => ({
  name: `serf-dev-${name}`,
  status,
  address: "10.0.0.1",
  tags: { role: "web", app },
});
const container = (name: string, isRunning: boolean, labels: object) => ({
  id: name,
  name,
  published: [],
  engine: onlyEngine,
  isRunning,
  state: isRunning ? "running" : "exited",
  labels: { "serf.group": "web", ...labels },
});
const server = {
  backend: "web",
  member: "web-1",
  address: "10.0.0.9",
  port: 80,
  status: "up",
  check: "",
  sessions: 0,
  rate: 7,
  failed: 2,
};

const found = {
  expected: [member("web-1"), member("web-11"), member("web-2")],
  members: [member("web-1"), member("web-11"), member("web-3")],
  containers: [
    container("serf-dev-web-1", true, { "serf.role": "joiner", "serf.engine": "east" }),
    container("serf-dev-web-11", false, { "serf.role": "joiner" }),
    container("serf-dev-web-1-app", true, {
      "serf.role": "app",
      "serf.member": "serf-dev-web-1",
      "serf.app": "nginx:1",
    }),
  ],
  servers: [server],
};

test("each member has its host, its state and the app beside it", () => {
  const members = membersOf(found, new Map([["serf-dev-web-1", { "serf-dev-seed": 0.4 }]]));
  expect(members[0]).toEqual({
    name: "serf-dev-web-1",
    group: "web",
    host: "east",
    address: "10.0.0.1",
    status: "alive",
    tags: { app: "80", role: "web" },
    app: { image: "nginx:1", status: "up", rate: 7, failed: 2 },
    seenBy: { "serf-dev-seed": 0.4 },
  });
  expect(members.map(({ name, status }) => [name, status])).toEqual([
    ["serf-dev-web-1", "alive"],
    // Serf has not noticed yet.
    ["serf-dev-web-11", "exited"],
    ["serf-dev-web-2", "missing"],
    // An unexpected member.
    ["serf-dev-web-3", "alive"],
  ]);
  expect(members[1]!.app).toBeUndefined();
});

test("a running member is unknown if no agent answers", () => {
  const [running, stopped] = membersOf({ ...found, members: undefined }, new Map());
  expect([running!.status, stopped!.status]).toEqual(["unknown", "exited"]);
});

test("an app that was removed is so also without a balancer that misses it", () => {
  const withApps = ["serf-dev-web-1", "serf-dev-web-2"];
  const members = membersOf({ ...found, withApps, servers: undefined }, new Map());
  expect(members.map(({ app }) => app?.status)).toEqual([
    "running",
    undefined,
    "removed",
    undefined,
  ]);
});
