import { beforeEach, expect, test, vi } from "vitest";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { labelsIn, ofType, revealSecret, told, types } from "../../support/mocks.ts";
import { deploy } from "../../support/program.ts";

const config = {
  gossipPort: "auto",
  rpcPort: "auto",
  swarm: "services",
  registry: "registry.example:5000/serf",
  joiners: "0",
  groups: JSON.stringify({
    web: {
      count: 3,
      on: { disk: "ssd" },
      app: {
        image: "nginx:1.29",
        port: 80,
        check: "/",
        stopTimeout: 20,
        secrets: ["apiKey"],
        files: { "/serve": "examples/web/serve" },
        limits: { memory: 128, cpus: 0.5 },
      },
    },
  }),
  secrets: '{"apiKey": "s3cret"}',
  balancer: '{"port": 8080, "address": "0.0.0.0"}',
};

beforeEach(() => {
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets"]');
});

const serviceOf = (declared: Parameters<typeof ofType>[0], name: string) =>
  ofType(declared, types.service)[name]!;

test("an app is a service with its own settings, where its group's members run", async () => {
  const { declared } = await deploy({ config });
  const app = serviceOf(declared, "serf-test-web-app");
  expect(app.inputs).toMatchObject({
    mode: { replicated: { replicas: 3 } },
    taskSpec: {
      containerSpec: {
        image: "nginx:1.29",
        stopGracePeriod: "50s",
        secrets: [{ fileName: "/run/secrets/apiKey", secretId: "app-secrets-apiKey-id" }],
      },
      resources: { limits: { memoryBytes: 134_217_728, nanoCpus: 500_000_000 } },
      networksAdvanceds: [{ aliases: ["web", "web.internal"] }],
      placement: { constraints: ["node.labels.disk==ssd"] },
    },
  });
  // A second one of the same name could not run beside it.
  expect(app.inputs).not.toHaveProperty("name");
  expect(labelsIn(app)).toMatchObject({ "serf.role": "app", "serf.app": "nginx:1.29" });
  const { data } = ofType(declared, types.secret)["app-secrets-apiKey"]!.inputs;
  expect(revealSecret(data)).toBe(Buffer.from("s3cret").toString("base64"));
  const file = ofType(declared, types.serviceConfig)["web-app-file-1"]!;
  expect(atob(revealSecret(file.inputs["data"]) as string)).toContain("httpd");
});

test("services use the provider's login, and those of earlier versions keep their own until it changes", async () => {
  const images = ["nginx:1.29", "registry.example:5000/shop:1", "registry.example:5000/new:1"];
  const groups = images.map((image, index) => [`app-${index}`, { count: 1, app: { image } }]);
  vi.stubEnv("PULUMI_CONFIG_SECRET_KEYS", '["serf:secrets", "serf:registryPassword"]');
  const own = { serverAddress: "registry.example:5000", username: "ci", password: "s3cret" };
  const recorded = ["seed", "joiner", "serf-test-app-0-app", "serf-test-app-1-app"];
  const state = recorded.map((name) => ({
    urn: `urn:pulumi:test::serf::${types.service}::${name}`,
    type: types.service,
    outputs: { auth: own },
  }));
  const deployWith = async (registryPassword: string) => {
    const login = { registryUser: "ci", registryPassword };
    const all = JSON.stringify(Object.fromEntries(groups));
    const given = { ...config, ...login, joiners: "2", balancer: "{}", groups: all };
    const { declared } = await deploy({ config: given, state });
    const [provider] = declared.filter(({ type }) => type === "pulumi:providers:docker");
    expect(JSON.stringify(provider!.inputs["registryAuth"])).toContain(registryPassword);
    const own = declared.filter(
      ({ name, inputs }) => "auth" in inputs || name === "registry-login",
    );
    return new Set(own.map(({ name }) => name));
  };
  // The provider would send it to the registry of any image.
  expect(await deployWith("s3cret")).toEqual(new Set(["seed", "serf-test-app-1-app", "joiner"]));
  expect(await deployWith("newer")).toEqual(new Set(["registry-login"]));
});

test("an app's files become configs, and an app without limits omits empty ones, which would crash the provider", async () => {
  const app = { image: "nginx:1.29", files: { "/serve": "./examples/web/serve" } };
  const groups = JSON.stringify({ web: { count: 1, app } });
  const { declared } = await deploy({
    config: { ...config, groups, balancer: "{}", secrets: "{}" },
  });
  const { taskSpec } = serviceOf(declared, "serf-test-web-app").inputs;
  expect(taskSpec).toMatchObject({
    containerSpec: { configs: [{ fileName: "/serve", configId: "web-app-file-1-id" }] },
  });
  expect(taskSpec).not.toHaveProperty("resources");
});

test("its group's members advertise its address, and its readiness wait covers only this app", async () => {
  const { declared } = await deploy({ config });
  const services = told(declared, "formation")["services"] as { tags: object }[];
  expect(services.map(({ tags }) => tags)).toContainEqual({ role: "web", app: "web.internal:80" });
  const gate = told(declared, "web-app-start");
  expect(gate).toMatchObject({
    group: "web",
    isBalanced: true,
    services: [{ name: "serf-test-web-app-named", replicas: 3 }],
  });
  expect(gate).not.toHaveProperty("check");
});

test("each node has a balancer at its own ports", async () => {
  const { declared } = await deploy({ config });
  const { inputs } = serviceOf(declared, "balancer");
  expect(inputs).toMatchObject({
    mode: { global: true },
    taskSpec: { containerSpec: { commands: ["/usr/local/bin/balancer", "task"] } },
    endpointSpec: { ports: [{ publishedPort: 8080, publishMode: "host" }] },
  });
});

test("its health check is run by the `up` itself, and then by the balancers if there are any", async () => {
  const { declared } = await deploy({ config });
  expect(told(declared, "web-app-trial")).toMatchObject({
    isBalanced: false,
    check: { port: 80, path: "/" },
  });
  const commands = Object.keys(ofType(declared, types.command));
  expect(commands.indexOf("web-app-trial")).toBeLessThan(commands.indexOf("formation"));
  const alone = await deploy({ config: { ...config, balancer: "{}" } });
  expect(Object.keys(ofType(alone.declared, types.command))).not.toContain("web-app-trial");
  expect(told(alone.declared, "web-app-start")).toMatchObject({
    isBalanced: false,
    check: { port: 80, path: "/" },
  });
});

test("an app starts after its dependencies, and reads its secrets into variables", async () => {
  const app = { image: "nginx:1.29", port: 80 };
  const groups = JSON.stringify({
    web: {
      count: 1,
      app: { ...app, check: "/", after: ["db"], secretEnvironment: { KEY: "apiKey" } },
    },
    db: { count: 1, app },
  });
  const engine = new FakeEngine();
  engine.addImage("nginx", { names: [app.image] });
  const { declared } = await deploy({ config: { ...config, groups }, engines: [engine] });
  const services = Object.keys(ofType(declared, types.service));
  expect(services.indexOf("serf-test-web-app")).toBeGreaterThan(
    services.indexOf("serf-test-db-app"),
  );
  expect(serviceOf(declared, "serf-test-web-app").inputs).toMatchObject({
    taskSpec: {
      containerSpec: {
        commands: ["/bin/sh", "-c", expect.stringContaining("export KEY="), expect.any(String)],
        secrets: [{ fileName: "/run/secrets/apiKey" }],
      },
    },
  });
});

test("its readiness waits get its secrets to mask, encrypted", async () => {
  const waits = ["web-app-trial", "web-app-start"];
  const { declared } = await deploy({ config });
  for (const name of waits) {
    const { stdin } = ofType(declared, types.command)[name]!.inputs;
    expect(revealSecret(stdin)).toContain('["s3cret"]');
  }
});
