import { describe, expect, onTestFinished, test, vi } from "vitest";
import { labelsOf } from "../../lib/naming/labels.ts";
import { FakeEngine } from "./support/fakeEngine.ts";
import { labelsIn, ofType, revealSecret, stateOf, told, types } from "./support/mocks.ts";
import { deploy, names, ownLabels } from "./support/program.ts";

const config = {
  gossipPort: "auto",
  rpcPort: "auto",
  swarm: "services",
  registry: "registry.example:5000/serf",
  joiners: "2",
  groups: '{"web": {"count": 200, "tags": {"rack": "a7"}}}',
};

const services = (more: Record<string, string> = {}, preview = false) =>
  deploy({ preview, config: { ...config, ...more } });

function specsIn(declared: Parameters<typeof ofType>[0]): Record<string, string | undefined> {
  const found = Object.entries(ofType(declared, types.service));
  return Object.fromEntries(found.map(([name, one]) => [name, labelsIn(one)["serf.spec"]]));
}

describe.each([{ preview: false }, { preview: true }])("services, $preview", ({ preview }) => {
  test("a service for the seed, for the hosts and for each group, however many members it has", async () => {
    const { declared } = await services({}, preview);
    const found = ofType(declared, types.service);
    expect(names(declared, types.service)).toEqual(["host", "joiner", "seed", "web"]);
    expect(found["web"]!.inputs["mode"]).toEqual({ replicated: { replicas: 200 } });
    expect(found["host"]!.inputs["mode"]).toEqual({ global: true });
    expect(names(declared, types.container)).toEqual([]);
    expect(names(declared, types.volume)).toEqual([]);
  });
});

test("tasks run the image by its digest, and have the keys as secrets that the agent alone can read", async () => {
  const { declared } = await services({ gossipKey: "" });
  const folder = "/etc/serf/config";
  expect(ofType(declared, types.service)["web"]!.inputs["taskSpec"]).toMatchObject({
    containerSpec: {
      image: "registry.example:5000/serf@sha256:4567",
      secrets: ["keyring", "rpc.json", "rpc-token"].map((name) => ({
        fileName: `${folder}/${name}`,
        fileMode: 0o400,
      })),
      configs: [{ fileName: `${folder}/web.json` }],
      readOnly: true,
      capDrops: ["ALL"],
    },
  });
  for (const { inputs } of Object.values(ofType(declared, types.secret))) {
    expect(typeof revealSecret(inputs["data"])).toBe("string");
  }
});

test("two apps that use one secret share its Swarm secret", async () => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
  onTestFinished(() => void vi.unstubAllEnvs());
  const app = { image: "nginx:1", secrets: ["db"] };
  const groups = JSON.stringify({ web: { count: 1, app }, api: { count: 1, app } });
  const { declared } = await services({ groups, secrets: '{"db": "password"}' });
  expect(declared.filter(({ name }) => name === "app-secrets-db")).toHaveLength(1);
});

test("the joiners wait for the seed and the hosts, and the convergence check for every declared member and its tags", async () => {
  const { declared } = await services();
  expect(told(declared, "running")["services"]).toMatchObject([
    { group: "seed", replicas: 1 },
    { group: "host" },
  ]);
  expect(told(declared, "formation")["services"]).toContainEqual({
    name: "serf-test-web",
    group: "web",
    replicas: 200,
    tags: { role: "web", rack: "a7" },
    spec: specsIn(declared)["web"],
  });
});

test("a service has a hash of its tasks, which Swarm rolls back with it; scaling does not change it", async () => {
  const specs = async (more: object) => specsIn((await services({ ...more })).declared);
  const before = await specs({});
  const scaled = await specs({ joiners: "9" });
  expect(scaled).toEqual(before);
  const limited = await specs({ limits: '{"memory": 96}' });
  for (const group of ["seed", "host", "joiner", "web"]) {
    expect(before[group]).toMatch(/^[0-9a-f]{12}$/);
    expect(limited[group]).not.toBe(before[group]);
  }
});

test("the outputs have the same form as on one engine", async () => {
  const { outputs } = await services();
  expect(outputs).toMatchObject({
    seed: { name: "serf-test-seed.1.t4", ip: "10.5.0.7", endpoint: "10.5.0.7:7946" },
    joiners: [
      { name: "serf-test-joiner.2.t2", ip: "10.5.0.5" },
      { name: "serf-test-joiner.10.t3", ip: "10.5.0.6" },
    ],
    host: { name: "serf-test-host.n1.t1", address: "10.5.0.4" },
  });
});

test("events are sent through an agent on the manager", async () => {
  const { declared } = await services({ events: '[{"name": "up"}]', guests: '["monitor"]' });
  expect(told(declared, "events")["sender"]).toEqual({
    kind: "container",
    name: "serf-test-host.n1.t1",
  });
});

test("the output members has the tags that the events' handlers have set", async () => {
  const host = { name: "host.1", address: "10.5.0.4", tags: { role: "host" } };
  const seed = { name: "seed.1", address: "10.5.0.7", tags: { role: "seed", version: "2" } };
  const stdout = JSON.stringify({ members: [host, seed], view: host });
  const { outputs } = await deploy({
    config: { ...config, events: '[{"name": "deploy"}]', handlers: '{"hosts": "user"}' },
    outputsOf: ({ name }) => (name === "final-formation" ? { id: name, stdout } : undefined),
  });
  expect(outputs["members"]).toEqual([host, seed]);
});

test("the stack's owner is recorded on a config that every manager has", async () => {
  vi.stubEnv("PULUMI_BACKEND_URL", "s3://states");
  const { declared } = await services({ owner: "anna", ttl: "8h" });
  const lease = ofType(declared, types.serviceConfig)["lease"]!;
  expect(labelsIn(lease)).toEqual({
    ...labelsOf("serf", "test", "default-engine-id"),
    "serf.owner": "anna",
    "serf.backend": "s3://states",
    "serf.ttl": "8h",
  });
});

test("a group whose labels no node has is refused", async () => {
  const engine = new FakeEngine();
  engine.nodes = [{ name: "manager", labels: { disk: "hdd" } }];
  const groups = '{"web": {"count": 2, "on": {"disk": "ssd"}}}';
  await expect(deploy({ config: { ...config, groups }, engines: [engine] })).rejects.toThrow(
    'groups.web.on is {"disk":"ssd"}, but no node of the Swarm has these',
  );
});

describe("a network that a refresh has dropped from the state", () => {
  const service = (id: string) => ({
    taskSpec: { networksAdvanceds: [{ id }], containerSpec: { args: ["web", "172.30.0.0/24"] } },
  });

  test.each([
    [
      "is taken over if the services use it",
      stateOf([[types.service, "web", service("n1")]]),
      "n1",
    ],
    ["is somebody else's if they do not", stateOf([[types.service, "web", service("n2")]]), ""],
    ["is not taken over by a new stack", [], ""],
  ])("%s", async (_, state, imported) => {
    const engine = new FakeEngine();
    engine.addNetwork("serf-test", { id: "n1", labels: ownLabels, subnet: "172.30.0.0/24" });
    const { declared } = await deploy({ config, state, engines: [engine] });
    expect(ofType(declared, types.network)["network"]!.imported).toBe(imported);
  });
});
