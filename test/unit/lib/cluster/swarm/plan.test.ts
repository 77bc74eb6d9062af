import { expect, test } from "vitest";
import { describeTask } from "../../../../../lib/cluster/swarm/description.ts";
import {
  constraintsOf,
  placementErrors,
  planServices,
} from "../../../../../lib/cluster/swarm/plan.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

const values = {
  swarm: "services",
  registry: "registry.example:5000/serf",
  joiners: "4",
  groups: '{"web": {"count": 2, "tags": {"rack": "a7"}, "on": {"disk": "ssd"}}, "off": 0}',
  tags: '{"site": "x"}',
};
const settings = parseSettings(values, place);
const planned = planServices(planInput(settings, namesOf("serf", "demo")));

test("the seed, the hosts' agents and each group with members are services", () => {
  expect(planned.map(({ name, replicas, role }) => [name, replicas, role])).toEqual([
    ["serf-demo-seed", 1, "seed"],
    ["serf-demo-host", undefined, "host"],
    ["serf-demo-joiner", 4, "joiner"],
    ["serf-demo-web", 2, "joiner"],
  ]);
  expect(planned.map(({ conduct }) => conduct.tags)).toEqual([
    { site: "x", role: "seed" },
    { site: "x", role: "host" },
    { site: "x", role: "joiner" },
    { site: "x", rack: "a7", role: "web" },
  ]);
});

test("all join the tasks of more than one service, so that the loss of one node never makes two clusters", () => {
  for (const { conduct } of planned) {
    expect(conduct.join).toEqual(["tasks.serf-demo-seed", "tasks.serf-demo-host"]);
  }
});

test("a group runs on the nodes with its labels, all others run anywhere", () => {
  expect(planned.map(constraintsOf)).toEqual([[], [], [], ["node.labels.disk==ssd"]]);
});

test("a group that no node may run is rejected: Swarm would silently wait for one", () => {
  const nodes = [
    { name: "a", labels: { rack: "7" } },
    { name: "b", labels: { disk: "SSD" } },
  ];
  expect(placementErrors(planned, nodes)).toEqual([]);
  expect(placementErrors(planned, nodes.slice(0, 1))).toEqual([
    'groups.web.on is {"disk":"ssd"}, but no node of the Swarm has these labels; run `docker node update ' +
      "--label-add disk=ssd NODE` for the nodes that are meant, of a",
  ]);
});

const tasks = {
  labels: { "serf.project": "serf", "serf.stack": "demo" },
  subnet: "10.5.0.0/24",
  limits: { memory: 64, cpus: 1.5 },
  profile: "wan",
  maxUnavailable: "auto",
} as const;
const [seed, , joiner] = planned;

test("a task has one variable: Swarm sends several in random order, which restarts all tasks", () => {
  const { environment, arguments: args } = describeTask(joiner!, tasks);
  expect(Object.keys(environment)).toHaveLength(1);
  expect(args).toEqual(["joiner", "10.5.0.0/24", "2", "-profile=wan"]);
});

test("with a rolling update a task must see another member before the next one is replaced", () => {
  const atOnce = describeTask(joiner!, tasks);
  expect(atOnce.healthcheck.tests).toEqual(["NONE"]);
  // All of them.
  expect(atOnce.update.parallelism).toBe(0);
  const rolling = { ...tasks, maxUnavailable: 2 };
  const { healthcheck, update } = describeTask(joiner!, rolling);
  expect(healthcheck.tests.slice(2)).toEqual(["joined"]);
  expect(update).toMatchObject({ parallelism: 2, failureAction: "rollback" });
  // The seed's name does not resolve while it is unhealthy, so it must not wait for other members.
  expect(describeTask(seed!, rolling).healthcheck.tests.slice(2)).toEqual(["responsive"]);
});

test.each([
  ["auto", 20, 5],
  ["auto", 3, 1],
  ["all", 20, 0],
] as const)(
  "with maxUnavailable %s, a service of %i tasks that handle a declared event has the parallelism %i",
  (maxUnavailable, replicas, parallelism) => {
    const events = [{ name: "deploy", payload: "1", handlers: { deploy: 5 } }];
    const service = { ...joiner!, replicas, conduct: { ...joiner!.conduct, events } };
    const { healthcheck, update } = describeTask(service, { ...tasks, maxUnavailable });
    expect(update.parallelism).toBe(parallelism);
    // Without it, a bad version also gets the next step.
    expect(update.delay !== "0s").toBe(parallelism > 0);
    expect(healthcheck.tests.includes("--events")).toBe(parallelism > 0);
  },
);
