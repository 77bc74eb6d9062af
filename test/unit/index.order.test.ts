// The order in which the program lets Pulumi start apps and workloads, and the one that it records for a destroy.
import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";
import { afterEach, expect, test, vi } from "vitest";
import { watch } from "../../lib/cluster/rollout/watch.ts";
import { partsOf } from "../../lib/naming/urn.ts";
import { pause } from "../../lib/system/run.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { runRelay } from "./support/fakeMembers.ts";
import { type Declared, labelsIn, ofType, stateOf, told, types } from "./support/mocks.ts";
import { addMember, deploy, type Deployment, deployWatched, names } from "./support/program.ts";

// Pulumi's mocks replace no container, so these tests say what the cluster looks like meanwhile.
vi.mock(import("../../lib/cluster/rollout/watch.ts"), { spy: true });

afterEach(() => {
  vi.mocked(watch).mockReset();
  vi.restoreAllMocks();
});

const image = "a:1";
const app = (...after: string[]) => ({ count: 1, app: { image, port: 80, after } });
const workload = (...after: string[]) => ({
  count: 1,
  workload: { image, port: 81, startTimeout: 1, minUptime: 0, after },
});
const job = { count: 1, app: { image, schedule: "0 3 * * *" } };
const chain = { web: app("mid"), last: workload("mid"), mid: workload("db"), db: app() };

function configOf(groups: object, others: Record<string, string> = {}) {
  return { joiners: "0", hostAgent: "false", groups: JSON.stringify(groups), ...others };
}

/** An engine on which the members with a workload appear as Pulumi creates them. */
function engineWith(broken: readonly string[], engine = new FakeEngine()) {
  const outputsOf = (resource: Declared) => {
    const labels = resource.type === types.container ? labelsIn(resource) : {};
    if (!("serf.workload" in labels)) return undefined;
    const name = resource.inputs["name"] as string;
    const reason = broken.includes(labels["serf.group"]!) ? "its workload is broken" : "";
    engine.containers = engine.containers.filter((container) => container.name !== name);
    runRelay(engine.addContainer(name, { labels, run: () => reason }));
    return undefined;
  };
  return { engines: [engine], outputsOf };
}

/** The steps that Pulumi was given, in their order. */
function orderOf(declared: readonly Declared[], steps: readonly string[]): string[] {
  return declared
    .filter(
      ({ type, name }) => [types.command, types.container].includes(type) && steps.includes(name),
    )
    .map(({ name }) => name);
}

test("a stack without workloads has one convergence check and one release", async () => {
  const { declared } = await deploy({ config: configOf({ web: app("db"), db: app() }) });
  const commands = names(declared, types.command);
  expect(commands.filter((name) => /convergence|release/.test(name))).toEqual([
    "convergence",
    "release",
  ]);
  expect(told(declared, "release")).not.toHaveProperty("others");
});

// The SDK would search all resources of the program for each such option, in a time that grows with the cluster.
test("no resource's dependencies are an output", async () => {
  const outputs: string[] = [];
  const spy: pulumi.ResourceTransformation = ({ name, opts }) => {
    if (pulumi.Output.isInstance(opts.dependsOn)) outputs.push(name);
    return undefined;
  };
  const kv = { count: 1, workload: { ...workload("mid").workload, volumes: { data: "/data" } } };
  const config = configOf({ ...chain, kv });
  const declared = await deployWatched(spy, { config, ...engineWith([]) });
  expect(names(declared, types.command)).toContain("kv-1-preparation");
  expect(outputs).toEqual([]);
});

test("a chain starts link by link, and the events follow the whole cluster", async () => {
  const config = configOf(chain, { events: '[{"name":"deployed"}]', guests: '["monitor"]' });
  const { declared } = await deploy({ config, ...engineWith([]) });
  const steps = [
    "agents-convergence",
    "release",
    "mid-1",
    "release.after.mid",
    "convergence",
    "events",
  ];
  expect(orderOf(declared, steps)).toEqual(steps);
  expect(orderOf(declared, ["mid-1", "last-1"])).toEqual(["mid-1", "last-1"]);
  const { expected, guests } = told(declared, "agents-convergence");
  expect(JSON.stringify(expected)).not.toMatch(/mid-1|last-1/);
  expect(guests).toContain("serf-test-mid-1");
  expect(told(declared, "release")).toMatchObject({
    apps: [{ group: "db" }],
    others: [{ group: "web" }],
    workloads: ["last", "mid"],
  });
  expect(told(declared, "release.after.mid")).toMatchObject({
    apps: [{ group: "web" }],
    others: [{ group: "db" }],
  });

  // For a restart of the host.
  const containers = ofType(declared, types.container);
  expect(String(containers["mid-1"]!.inputs["envs"])).toContain('[{"host":"db","port":80}]');
  expect(String(containers["last-1"]!.inputs["envs"])).toContain('[{"host":"mid","port":81}]');
  expect(String(containers["web-1-app"]!.inputs["entrypoints"])).toContain("wait_for mid 81");
  expect(containers["mid-1"]!.inputs["networksAdvanced"]).toMatchObject([{ aliases: ["mid"] }]);
});

test("a workload that is not ready holds back only the groups after it, and fails the up at its end", async () => {
  const declared: Declared[] = [];
  const config = configOf({ ...chain, kv: workload(), shop: app("kv") });
  await expect(deploy({ config, ...engineWith(["mid"]) }, declared)).rejects.toThrow(
    /serf-test-mid-1: its workload is broken.*stay as they were: last, web\.$/s,
  );
  const steps = ["release", "release.after.kv", "release.after.mid", "last-1", "convergence"];
  expect(orderOf(declared, steps)).toEqual(["release", "release.after.kv"]);
});

/** A deployment that replaces the running members of these groups, one at a time. The new ones of `broken` are not ready. */
function rolling(groups: object, broken: readonly string[] = []): Deployment {
  const engine = new FakeEngine();
  const members = Object.keys(groups).map((group) => `${group}-1`);
  const state = stateOf([
    addMember(engine, "seed", "seed", "172.30.0.2"),
    ...members.map((name, index) => addMember(engine, "joiner", name, `172.30.0.${3 + index}`)),
    ["serf:cluster:Seed", "seed", { endpoint: "127.0.0.1:7946" }],
  ]);
  vi.mocked(watch).mockReturnValue(() => {
    const present = ["seed", ...members].map((id) => ({
      name: `serf-test-${id}`,
      isRunning: true,
    }));
    const seen = new Map(present.map(({ name }) => [name, { status: "alive" as const }]));
    return Promise.resolve({ present, views: [{ viewer: "serf-test-seed", seen }] });
  });
  return {
    config: configOf(groups, { maxUnavailable: "1" }),
    state,
    ...engineWith(broken, engine),
  };
}

/** Makes Pulumi take a while for the first release. */
function delayRelease(): void {
  const register = Reflect.get(MockMonitor.prototype, "registerResource");
  vi.spyOn(MockMonitor.prototype, "registerResource").mockImplementation(async function (
    this: MockMonitor,
    request: Registration,
    done,
  ) {
    if (request.getName() === "release" && request.getType() === types.command) await pause(500);
    await register.call(this, request, done);
  });
}

test("a rolling change gives a workload its slot only in its turn", async () => {
  const { declared } = await deploy(rolling(chain));
  const steps = ["web-1", "db-1", "seed", "release", "mid-1", "last-1", "convergence"];
  expect(orderOf(declared, steps)).toEqual(steps);
});

test.for([
  ["serving", "", ["release", "nightly-1-app", "kv-1"]],
  ["broken", "its workload is broken", ["kv-1", "release", "nightly-1-app"]],
] as const)(
  "a %s workload is replaced in this order with a slow release",
  async ([, reason, steps]) => {
    const deployment = rolling({ kv: workload(), db: app(), nightly: job });
    const member = deployment.engines![0]!.containers.find(({ name }) => name.endsWith("kv-1"))!;
    Object.assign(member, {
      labels: { ...member.labels, "serf.workload": image },
      run: () => reason,
    });
    delayRelease();
    expect(orderOf((await deploy(deployment)).declared, steps)).toEqual(steps);
  },
);

test("on several engines, the hosts do not wait for the workloads that wait for them", async () => {
  const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
  const config = configOf(chain, {
    engines: JSON.stringify(engines),
    registry: "registry.example:5000/serf",
    hostAgent: "true",
    gossipPort: "auto",
    rpcPort: "auto",
  });
  const { declared } = await deploy({ config });
  const steps = ["agents-convergence", "mid-1", "convergence"];
  expect(orderOf(declared, steps)).toEqual(steps);
});

test("a workload that fails its rolling change keeps no app or job from its new version", async () => {
  const declared: Declared[] = [];
  const deployment = rolling({ bad: workload(), db: app(), nightly: job }, ["bad"]);
  await expect(deploy(deployment, declared)).rejects.toThrow(
    /change has stopped.*bad-1: its workload is broken/s,
  );
  const steps = ["seed", "release", "nightly-1-app", "clock"];
  expect(orderOf(declared, [...steps, "convergence"])).toEqual(steps);
});

/** What Pulumi records for each container and command. */
async function graphOf(deployment: Deployment) {
  const registrations = vi.spyOn(MockMonitor.prototype, "registerResource").mockClear();
  await deploy(deployment);
  const requests = registrations.mock.calls.map(([request]) => request as Registration);
  return Object.fromEntries(
    requests
      .filter((request) => [types.command, types.container].includes(request.getType()))
      .map((request) => [
        request.getName(),
        {
          dependsOn: request
            .getDependenciesList()
            .map((urn) => partsOf(urn).name)
            .sort(),
          deletedWith: request.getDeletedwith().split("::").at(-1),
        },
      ]),
  );
}

interface Registration {
  getType(): string;
  getName(): string;
  getDependenciesList(): string[];
  getDeletedwith(): string;
}

test("a destroy takes the reverse order, and a preview has the dependencies of its up", async () => {
  const config = configOf({ ...chain, kv: workload() });
  const graph = await graphOf({ config, ...engineWith([]) });
  expect(graph["web-1-app"]!.dependsOn).toContain("mid-1");
  expect(graph["last-1"]!.dependsOn).toContain("mid-1");
  expect(graph["mid-1"]!.dependsOn).toEqual(expect.arrayContaining(["db-1-app", "departure"]));
  const deletedWith = ["kv-1", "mid-1", "last-1"].map((name) => graph[name]!.deletedWith);
  expect(deletedWith).toEqual(["departure", "", ""]);
  expect(await graphOf({ config, preview: true })).toEqual(graph);
});
