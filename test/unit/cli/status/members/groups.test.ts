import { expect, test } from "vitest";
import { engineRow, withData } from "../../../../../cli/drift/rows.ts";
import { groupsOf } from "../../../../../cli/status/groups.ts";
import { membersOf } from "../../../../../cli/status/members.ts";
import {
  isHealthy,
  noStatus,
  formatHeadline,
  formatStatus,
  statusNotes,
} from "../../../../../cli/status/screen.ts";
import type { BalancedServer } from "../../../../../lib/apps/balancer/control.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import type { FoundContainer } from "../../../../../lib/docker/found.ts";
import { onlyEngine } from "../../../support/engines.ts";

const member = (name: string, role: string, status: Member["status"] = "alive"): Member => ({
  name,
  status,
  address: "10.0.0.1",
  tags: { role, ...(role === "web" && { app: "80" }) },
});
const instance = (of: string, image: string, isRunning = true): FoundContainer => ({
  id: `${of}-${image}`,
  name: `${of}-app`,
  isRunning,
  published: [],
  engine: onlyEngine,
  labels: { "serf.role": "app", "serf.group": "web", "serf.member": of, "serf.app": image },
});
const server = (of: string, status: string): BalancedServer => ({
  backend: "web",
  member: of,
  address: "10.0.0.9",
  port: 80,
  status,
  check: "Connection refused",
  sessions: 0,
  rate: 2,
  failed: 1,
});
const expected = [member("seed", "seed"), member("web-1", "web"), member("web-2", "web")];

test("groups have their members, and their app as it runs and as the balancer sees it", () => {
  const groups = groupsOf({
    expected,
    members: [expected[0]!, expected[1]!, member("web-2", "web", "failed")],
    containers: [
      instance("web-1", "nginx:1"),
      instance("web-1", "nginx:2"),
      instance("web-2", "nginx:2", false),
    ],
    servers: [server("web-1", "up"), server("web-2", "down")],
  });
  expect(groups).toEqual([
    { group: "seed", expected: 1, alive: 1, app: undefined },
    {
      group: "web",
      expected: 2,
      alive: 1,
      app: { images: ["nginx:1", "nginx:2"], running: 2, up: 1, rate: 4, failed: 2 },
    },
  ]);
});

test("without a response no member is alive, and without a balancer no requests are counted", () => {
  const containers = [instance("web-1", "nginx:1")];
  const [, web] = groupsOf({ expected, members: undefined, containers, servers: undefined });
  expect(web).toMatchObject({ alive: 0, app: { running: 1, up: undefined, rate: undefined } });
});

test("the table has the columns of apps only if the stack has an app", () => {
  const headingsWith = (containers: ReturnType<typeof instance>[]) => {
    const groups = groupsOf({ expected, members: expected, containers, servers: undefined });
    return /^GROUP.*/m.exec(formatStatus("dev", { ...noStatus, groups }))![0].split(/ +/);
  };
  expect(headingsWith([])).toEqual(["GROUP", "MEMBERS"]);
  expect(headingsWith([instance("web-1", "nginx:1")])).toContain("RUNNING");
});

test("an app whose containers are the user's own is shown as the balancer sees it", () => {
  const servers = [server("web-1", "up")];
  const [, web] = groupsOf({ expected, members: expected, containers: [], servers });
  expect(web!.app).toEqual({ images: [], running: undefined, up: 1, rate: 2, failed: 1 });
  expect(formatStatus("dev", { ...noStatus, groups: [web!] })).toMatch(
    /web +2 of 2 +your own +1 +2$/,
  );
});

test.each([
  ["all run and answer", 2, "up", true],
  ["one instance is missing", 1, "up", false],
  ["nobody answers", 2, "down", false],
])("a cluster is healthy when its apps are: %s", (_, count, status, expectedly) => {
  const containers = ["web-1", "web-2"].slice(0, count).map((name) => instance(name, "nginx:1"));
  const servers = [server("web-1", status)];
  const groups = groupsOf({ expected, members: expected, containers, servers });
  expect(isHealthy({ ...noStatus, groups })).toBe(expectedly);
});

test("an instance that fails its health command is not serving, even if the balancer sends it requests", () => {
  const servers = [server("web-1", "up"), server("web-2", "up")];
  const containers = ["web-1", "web-2"].map((name) => instance(name, "nginx:1"));
  const unhealthy = [{ member: "web-2", failure: "fails", getsRequests: true as const }];
  const observed = { expected, members: expected, containers, servers, unhealthy };
  expect(groupsOf(observed)[1]!.app).toMatchObject({ running: 2, up: 1 });
  const statuses = membersOf(observed, new Map()).map(({ app }) => app?.status);
  expect(statuses).toEqual([undefined, "up", "down"]);
  expect(formatStatus("dev", { ...noStatus, unhealthy })).toContain("set `check`");
});

test("an unhealthy instance does not count for a group whose name is the end of its own", () => {
  const other = instance("admin-web-1", "nginx:1");
  const containers = [
    instance("web-1", "nginx:1"),
    { ...other, labels: { ...other.labels, "serf.group": "admin-web" } },
  ];
  const servers = [server("web-1", "up")];
  const unhealthy = [{ member: "admin-web-1", failure: "fails" }];
  const [, web] = groupsOf({ expected, members: expected, containers, servers, unhealthy });
  expect(web!.app).toMatchObject({ up: 1 });
});

test("a stopped app is reported once, and other failures still are", () => {
  const servers = [server("web-1", "down"), server("web-2", "down")];
  const containers = ["web-1", "web-2"].map((name) => instance(name, "nginx:1", false));
  const observed = { expected, members: expected, containers, servers };
  const faults = ["web-1-app-e0df116", "web-2-app-0a1b2c3", "web-2"].map((name) =>
    engineRow(`container ${name}`, "running", "exited"),
  );
  const members = membersOf(observed, new Map());
  const status = { groups: groupsOf(observed), members, waiting: servers, faults };
  expect(statusNotes(status, false)).toEqual([
    { text: "web is down: no instance runs. `npm start` brings it back.", details: [] },
    { text: "The next `npm start` repairs:", details: ["The container web-2 has exited."] },
  ]);
});

test("for lost data it advises a preview, since an `up` may be allowed to start without it", () => {
  const faults = [engineRow("volume serf-dev-db-1-data", withData, "removed")];
  const { text } = statusNotes({ ...noStatus, faults }, false)[0]!;
  expect(text).toMatch(/^Data is lost\..* `npm run preview` says what to do:$/);
  expect(text).not.toContain("npm start");
});

test("the screen shows overall health first, and repairs last", () => {
  expect(formatStatus("dev", noStatus)).toMatch(/^Stack dev is healthy\.\n/);
  expect(formatStatus("dev", noStatus, true)).toContain("Every request gets the maintenance page");
  const waiting = [server("web-2", "down")];
  const fault = { what: "container web-2", declared: "running", found: "removed" };
  const screen = formatStatus("dev", {
    ...noStatus,
    waiting,
    faults: [{ ...fault, side: "engine" }],
  });
  expect(screen).toMatch(/^Stack dev is unhealthy\./);
  expect(screen).toContain("web-2 at 10.0.0.9:80 is down: Connection refused.");
  expect(screen).toMatch(/The container web-2 was removed\.$/);
});

test.each([
  [
    { connections: { open: 2000, most: 2000 } },
    "All 2000 connections of the balancer are taken, and new clients wait; raise balancer.maxConnections.",
  ],
  [
    { silent: ["serf-dev-balancer-1"] },
    "serf-dev-balancer-1 runs, but HAProxy does not answer in time, so it is unknown whether clients are served. " +
      "Unless the host is overloaded, `npm run logs -- balancer` shows why.",
  ],
])("a cluster is unhealthy when its balancer is not: %o", (found, sentence) => {
  const status = { ...noStatus, ...found };
  expect(isHealthy(status)).toBe(false);
  expect(formatStatus("dev", status)).toContain(sentence);
});

test.each([
  [{ silent: ["balancer-1"] }, "cannot be checked completely"],
  [{ schedulerErrors: ["clock cannot list its jobs"] }, "cannot be checked completely"],
  [{ unready: [{ member: "db-1", failure: "cannot be checked" }] }, "cannot be checked completely"],
  [{ silent: ["balancer-1"], unconfigured: ["balancer-1"] }, "is unhealthy"],
  [
    { silent: ["balancer-1"], unready: [{ member: "db-1", failure: "has exited" }] },
    "is unhealthy",
  ],
])("with %j the stack %s", (found, verdict) => {
  expect(formatHeadline("dev", { ...noStatus, ...found })).toBe(`Stack dev ${verdict}.`);
});

test("after a failed first release nothing is said to have stopped answering", () => {
  const groups = groupsOf({ expected, members: expected, containers: [], servers: undefined }).map(
    (group) => ({ ...group, app: { images: [], running: 0, up: undefined, rate: undefined } }),
  );
  const balancers = ["serf-dev-balancer-1"];
  const unreleased = groups.map(({ group }) => group);
  const status = { ...noStatus, groups, unreleased, silent: balancers, unconfigured: balancers };
  expect(isHealthy(status)).toBe(false);
  const screen = formatStatus("dev", status);
  expect(screen).toMatch(/balancer-1 .*until a release[^]*web has not been released.*`npm start`/);
  expect(screen).not.toMatch(/does not answer|brings it back/);
});

test("after a failed release the user is told to fix the error first", () => {
  expect(formatStatus("dev", { ...noStatus, rejected: ["db"] })).toMatch(
    /is unhealthy[^]*new version of db has not been released.*fix the error/,
  );
});

test("after a failed rename the previous group is shown, and no requests are said to fail", () => {
  const renamed = [{ ...member("site-1", "site"), tags: { role: "site", app: "80" } }];
  const candidate = instance("site-1", "nginx:2", false);
  const containers = [
    instance("web-1", "nginx:1"),
    { ...candidate, labels: { ...candidate.labels, "serf.group": "site" } },
  ];
  const servers = [server("web-1", "up")];
  const groups = groupsOf({ expected: renamed, members: renamed, containers, servers });
  expect(groups).toMatchObject([{ group: "site" }, { group: "web", app: { running: 1, up: 1 } }]);
  const screen = formatStatus("dev", { ...noStatus, groups, unreleased: ["site"] });
  expect(screen).toContain("site has not been released");
  expect(screen).not.toContain("Nothing answers");
});

test("each host has its certificate, or the reason why it has none", () => {
  const certificates = [
    { host: "shop.example", until: "2027-03-01T10:00:00Z", fault: "" },
    { host: "new.example", fault: "" },
  ];
  const connections = { open: 1999, most: 2000 };
  expect(isHealthy({ ...noStatus, certificates, connections })).toBe(true);
  const away = { host: "away.example", fault: "connection refused" };
  const ill = { ...noStatus, certificates: [...certificates, away] };
  expect(isHealthy(ill)).toBe(false);
  const screen = formatStatus("dev", ill);
  expect(screen).toMatch(/^ +The certificate of shop\.example is valid until 2027-03-01\.$/m);
  expect(screen).toMatch(/^ +The certificate of new\.example has been ordered\.$/m);
  expect(screen).toMatch(
    /balancer\.tls\.email[^]*away\.example is missing\. The last order failed: connection refused$/m,
  );
});

test("the table counts the workloads that a failed `up` has added", () => {
  const containers = ["web-1", "web-2", "web-3", "db-1"].map((name) => ({
    ...instance(name, ""),
    name,
    labels: { "serf.role": "joiner", "serf.group": name.split("-")[0]!, "serf.workload": "a:1" },
  }));
  const groups = groupsOf({ expected, members: expected, containers, servers: undefined });
  expect(formatStatus("dev", { ...noStatus, groups })).toMatch(
    /web +2 of 2, and 1 more +2 of 2\ndb +0 of 0, and 1 more$/,
  );
});

test("a template is not blamed for a member whose workload has exited", () => {
  const problem = (member: string, reason: string) =>
    ({
      member,
      target: `/${member}`,
      kind: "failed",
      reason,
      isMemberDown: member !== "b",
    }) as const;
  const text = formatStatus("dev", {
    ...noStatus,
    unready: ["a", "b"].map((member) => ({ member, failure: "has exited" })),
    templateProblems: [
      problem("a", "the agent is leaving"),
      problem("b", "its check fails"),
      problem("c", "the agent is leaving"),
    ],
  });
  expect(text.match(/(?<=The file )\S+/g)).toEqual(["/b", "/c"]);
});
