import { expect, test } from "vitest";
import { labelList } from "../../../../lib/naming/labels.ts";
import { appReviewNotes, siteWarnings, stepsSinceRelease } from "../../../../lib/review/apps.ts";
import type { PreviewStep } from "../../../../lib/review/preview.ts";
import { serviceChanges } from "../../../../lib/review/services.ts";
import { dataLossWarnings } from "../../../../lib/review/verdict.ts";

const container = "docker:index/container:Container";
const state = (labels: Readonly<Record<string, string>>) => ({
  type: container,
  inputs: {
    labels: labelList(labels),
    ...(labels["serf.group"] === "balancer" && { volumes: [{ volumeName: "serf-dev-data" }] }),
  },
});
const step = (op: string, name: string, group: string, from?: string, to?: string): PreviewStep => {
  const labels = (app: string) => ({
    "serf.role": group === "balancer" ? "joiner" : "app",
    "serf.group": group,
    "serf.app": app,
  });
  return {
    op,
    urn: `urn:pulumi:dev::serf::serf:cluster:App$${container}::${name}`,
    ...(from !== undefined && { oldState: state(labels(from)) }),
    ...(to !== undefined && { newState: state(labels(to)) }),
  };
};

test("an app has a sentence with its instances and its version", () => {
  expect(
    appReviewNotes([
      step("replace", "web-1-app", "web", "nginx:1", "nginx:2"),
      step("create", "web-2-app", "web", undefined, "nginx:2"),
      step("delete", "api-1-app", "api", "node:1"),
      step("same", "job-1-app", "job", "job:1", "job:1"),
    ]),
  ).toEqual([
    "The app of web: 1 instance starts, 1 instance is replaced once a new one is healthy, from nginx:1 to nginx:2.",
    "The app of api: 1 instance stops.",
  ]);
});

test("a replaced group proxy is named once for all engines, and a new one not at all", () => {
  const proxyStep = (op: string, name: string, group: string): PreviewStep => {
    const proxy = state({ "serf.role": "proxy", "serf.group": group });
    return {
      op,
      urn: `urn:pulumi:dev::serf::${container}::${name}`,
      oldState: proxy,
      newState: proxy,
    };
  };
  const notes = appReviewNotes([
    proxyStep("replace", "one-db-proxy", "db"),
    proxyStep("replace", "two-db-proxy", "db"),
    proxyStep("create", "web-proxy", "web"),
    proxyStep("same", "api-proxy", "api"),
  ]);
  expect(notes).toEqual([expect.stringMatching(/proxy of db is replaced.*unreachable.*reset/)]);
});

test.each([
  ["proxy", ["create", "delete"], /proxy of db moves.*unreachable/],
  ["clock", ["replace"], /scheduler is replaced.*missed/],
])("a container with the role %s interrupts with the steps %j", (role, ops, expected) => {
  const found = state({ "serf.role": role, "serf.group": "db" });
  const steps = ops.map((op) => ({
    op,
    urn: `urn:pulumi:dev::serf::${container}::${op}`,
    oldState: found,
    newState: found,
  }));
  expect(appReviewNotes(steps)).toEqual([expect.stringMatching(expected)]);
});

test("a renamed alias interrupts nothing", () => {
  const { type, inputs } = state({ "serf.role": "proxy", "serf.group": "db" });
  const proxy = (alias: string) => ({
    type,
    inputs: { ...inputs, command: ["serve", "db", alias] },
  });
  const urn = `urn:pulumi:dev::serf::${container}::`;
  const steps = [
    { op: "create", urn: `${urn}new-proxy`, newState: proxy("new") },
    { op: "delete", urn: `${urn}old-proxy`, oldState: proxy("old") },
  ];
  expect(appReviewNotes(steps)).toEqual([]);
});

test("a new balancer interrupts all requests", () => {
  expect(appReviewNotes([step("replace", "balancer-1", "balancer", "", "")])).toEqual([
    "The balancer is replaced: for a few seconds it takes no requests.",
  ]);
});

test.each([
  ["replace", "same", "The balancers are replaced one after the other, so the site stays up."],
  ["replace", "create", /change hands, .* for up to ten seconds it takes no requests/],
  ["replace", "delete", /change hands, .* for up to ten seconds it takes no requests/],
  ["same", "replace", /are reopened: requests fail for a few seconds/],
  ["replace", "replace", [/one after the other, and requests may fail/, /are reopened/]],
])("of several balancers: %s, with ports: %s", (balancer, port, expected) => {
  const held = state({ "serf.role": "port", "serf.group": "balancer" });
  const ofPort = { op: port, urn: `urn:pulumi:dev::serf::${container}::balancer-port-80` };
  const notes = appReviewNotes([
    step(balancer, "balancer-1", "balancer", "", ""),
    { ...ofPort, ...(port !== "create" && { oldState: held }), newState: held },
  ]);
  expect(notes).toEqual(
    [expected]
      .flat()
      .map((note): unknown => (typeof note === "string" ? note : expect.stringMatching(note))),
  );
});

test("app data does not count as agent data", () => {
  const type = "docker:index/volume:Volume";
  const lost = {
    op: "delete",
    urn: `urn:pulumi:dev::serf::serf:cluster:App$${type}::db-1-data`,
    oldState: { type, inputs: { name: "serf-dev-db-1-data" } },
  };
  expect(dataLossWarnings(lost)).toEqual([
    "The volume serf-dev-db-1-data is deleted, with the data of an app.",
  ]);
});

test("an app that is a service is counted by its instances", () => {
  const type = "docker:index/service:Service";
  const service = (replicas: number) => ({
    type,
    inputs: { ...state({ "serf.role": "app", "serf.group": "web" }).inputs, ...mode(replicas) },
  });
  const mode = (replicas: number) => ({ mode: { replicated: { replicas } } });
  const change = (before: number, after: number) => [
    {
      op: "replace",
      urn: `urn:pulumi:dev::serf::serf:swarm:AppService$${type}::web-app`,
      oldState: service(before),
      newState: service(after),
    },
  ];
  expect(appReviewNotes(change(3, 3))).toEqual([
    "The app of web: 3 instances are replaced once new ones are healthy.",
  ]);
  expect(appReviewNotes(change(3, 4))).toEqual([
    "The app of web: 1 instance starts, 3 instances are replaced once new ones are healthy.",
  ]);
  expect(serviceChanges(change(3, 4))).toEqual([]);
});

test("a warning names the change that takes the site down", () => {
  const stays = step("same", "balancer-1", "balancer", "", "");
  const ends = step("delete", "balancer-2", "balancer", "");
  expect(siteWarnings([stays, ends])).toEqual([]);
  expect(siteWarnings([ends])).toEqual(["The balancer is removed: the site goes down."]);
  expect(siteWarnings([stays], true)).toEqual([
    "Every request gets the maintenance page while `balancer.maintenance` is true.",
  ]);
  expect(siteWarnings([], true)).toEqual([]);
});

test.each([
  ["the same volume", "serf-dev-db-1-data", "a", "a", []],
  ["another volume", "serf-dev-db-1-pg", "a", "a", ["in the volume serf-dev-db-1-data"]],
  ["the same name on another engine", "serf-dev-db-1-data", "a", "b", ["on the engine a"]],
  ["its first of several engines", "serf-dev-db-1-data", undefined, "a", []],
])("a warning says when an app starts without its data: %s", (_, volume, from, to, places) => {
  const db = (volumeName: string, engine?: string) => ({
    type: container,
    inputs: {
      labels: labelList({
        "serf.role": "app",
        "serf.group": "db",
        ...(engine !== undefined && { "serf.engine": engine }),
      }),
      volumes: [{ containerPath: "/data", volumeName }],
    },
  });
  const replaced: PreviewStep = {
    op: "replace",
    urn: `urn:pulumi:dev::serf::serf:cluster:App$${container}::db-1-app`,
    oldState: db("serf-dev-db-1-data", from),
    newState: db(volume, to),
  };
  expect(siteWarnings([replaced])).toEqual(
    places.map((place) => `The app of db starts without its data in /data, which stays ${place}.`),
  );
});

test("after a failed `up` the review names what is in the state but was never released", () => {
  const serving = step("delete-replaced", "web-1-app", "web", "nginx:1");
  const preview = {
    steps: [
      step("same", "web-1-app", "web", "nginx:2", "nginx:2"),
      step("same", "web-2-app", "web", "nginx:2", "nginx:2"),
      step("same", "db-1-app", "db", "db:1", "db:1"),
      { ...serving, oldState: { ...serving.oldState!, id: "a".repeat(64) } },
    ],
    facts: [
      { kind: "unreleased", instance: "web-1", released: "a".repeat(64) },
      { kind: "unreleased", instance: "web-2" },
    ] as const,
  };
  expect(appReviewNotes(stepsSinceRelease(preview))).toEqual([
    "The app of web: 1 instance starts, 1 instance is replaced once a new one is healthy, from nginx:1 to nginx:2.",
  ]);
});

test("the volumes of an app that is removed are named, but not when it only shrinks", () => {
  const withData = (op: string, index: number): PreviewStep => {
    const { oldState, ...rest } = step(op, `db-${index}-app`, "db", "postgres:17");
    const volumes = [
      { containerPath: "/data", volumeName: `serf-dev-db-${index}-data` },
      { containerPath: "/host", hostPath: "/srv" },
    ];
    return { ...rest, oldState: { ...oldState!, inputs: { ...oldState!.inputs, volumes } } };
  };
  expect(appReviewNotes([withData("delete", 1), withData("delete", 2)]).at(-1)).toMatch(
    /data of db stays .* serf-dev-db-1-data, serf-dev-db-2-data\.$/,
  );
  expect(appReviewNotes([withData("same", 1), withData("delete", 2)]).join()).not.toContain("data");
});
