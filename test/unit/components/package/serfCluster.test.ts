import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { unknownString } from "../../../../lib/naming/resourceTypes.ts";
import schema from "../../../../plugin/schema.json" with { type: "json" };
import {
  configurationsIn,
  declare,
  type Declared,
  labelsIn,
  ofType,
  revealSecret,
  types,
} from "../../support/mocks.ts";
import { downEngine, joinersIn } from "../../support/program.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { writeContext } from "../../support/dockerContext.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";
import { answerWith, one, run } from "./support/clusters.ts";

afterEach(() => {
  vi.unstubAllEnvs();
});

test("a cluster exposes its members, its seed and its network to the program", async () => {
  const { outputs } = await one({ subnet: "10.9.0.0/24", gossipPort: 7946 });
  expect(outputs).toEqual([
    {
      members: [{ name: "a", tags: { role: "seed" } }],
      groups: { seed: [{ name: "a", tags: { role: "seed" } }] },
      apps: {},
      balancer: undefined,
      seed: { name: "serf-test-app-seed", ip: "10.9.0.2", endpoint: "127.0.0.1:7946" },
      network: "serf-test-app",
    },
  ]);
  // Programs in other languages get the same.
  const { properties } = schema.resources["serf:index:SerfCluster"];
  expect(Object.keys(outputs[0]!)).toEqual(Object.keys(properties));
});

test("a cluster exposes its apps, its balancer and its groups to the program", async () => {
  const web = { count: 1, app: { image: "web:1", port: 80 } };
  const api = { count: 1, app: { container: "backend", port: 8000, path: "/api" } };
  const worker = { count: 1, app: { image: "worker:1" } };
  const { outputs } = await one({ groups: { web, api, worker }, balancer: { port: 80 } });
  expect(outputs).toMatchObject([
    {
      apps: { web: "web:80", api: "backend:8000", worker: "worker" },
      balancer: { address: "127.0.0.1", url: "http://127.0.0.1" },
      groups: { seed: [{ name: "a" }] },
    },
  ]);
});

test("the names of all its resources begin with its own", async () => {
  const app = {
    image: "web:1",
    port: 80,
    volumes: { data: "/data" },
    sharedVolumes: { uploads: "/uploads" },
    release: ["migrate"],
  };
  const report = { count: 1, app: { image: "web:1", schedule: "0 3 * * *" } };
  const groups = { web: { count: 1, app }, report };
  const balancer = { port: 80, count: 2 };
  const { declared } = await one({ joiners: 0, groups, hostAgent: true, balancer });
  const others = declared.filter(({ name }) => !/^(default-)?app(-|$)/.test(name));
  expect(others).toEqual([]);
  expect(joinersIn(declared).map(({ name }) => name)).toEqual([
    "app-web-1",
    "app-report-1",
    "app-balancer-1",
    "app-balancer-2",
  ]);
});

test("a stand-alone stack's agent on this host is not mistaken for the cluster's previous agent", async () => {
  for (const hostAgent of [true, false]) {
    const { declared } = await one({ hostAgent });
    expect(JSON.stringify(declared)).not.toContain(".serf/host");
  }
});

test("two clusters share no name, label, subnet or port", async () => {
  const { declared } = await run((Cluster) => [new Cluster("app"), new Cluster("app-two")]);
  const names = declared.map(({ type, name }) => `${type} ${name}`);
  expect(new Set(names).size).toBe(names.length);
  const seeds = Object.values(ofType(declared, types.container)).filter(({ name }) =>
    name.endsWith("seed"),
  );
  for (const value of [
    ({ inputs }: Declared) => inputs["name"],
    (seed: Declared) => labelsIn(seed)["serf.stack"],
    ({ inputs }: Declared) => JSON.stringify(inputs["ports"]),
    ({ inputs }: Declared) => JSON.stringify(inputs["networksAdvanced"]),
  ]) {
    expect(new Set(seeds.map(value)).size).toBe(2);
  }
});

test("the gossip key may be an output of another resource, and is a secret", async () => {
  const key = Buffer.alloc(32, "k").toString("base64");
  const { declared } = await one({ gossipKey: pulumi.output(key) });
  const commands = ofType(declared, types.command);
  expect(revealSecret(commands["app-storage"]!.inputs["stdin"])).toContain(key);
  const cluster = declared.find(({ name }) => name === "app")!;
  expect(revealSecret(cluster.inputs["gossipKey"])).toBe(key);
  expect(Object.keys(commands)).not.toContain("app-secrets-gossip-key");
});

test.each([false, true])(
  "outputs of other resources are allowed where they do not determine which resources exist; unknown: %s",
  async (preview) => {
    answerWith(new FakeEngine());
    const declared: Declared[] = [];
    const program = async () => {
      const { SerfCluster } = await import("../../../../components/package/serfCluster.ts");
      const { id } = new docker.Network("other");
      const app = {
        image: pulumi.interpolate`web:${id}`,
        command: ["serve", "--db", id],
        environment: { DB: pulumi.interpolate`db://${id}`, MODE: "fast" },
        secrets: ["token"],
        port: 80,
      };
      const cluster = new SerfCluster("app", {
        groups: { web: { count: 1, tags: { db: id }, app } },
        gossipKey: preview ? id : Buffer.alloc(32).toString("base64"),
        secrets: { token: id, site: id },
        ...(preview && { balancer: { tls: { certificate: "site" } } }),
      });
      await cluster["getData"]();
    };
    await declare(program, { preview }, declared);
    const [commands, images] = [ofType(declared, types.command), ofType(declared, types.image)];
    expect(commands).not.toHaveProperty("app-secrets-gossip-key");
    const known = (text: string) => (preview ? pulumi.unknown : text);
    expect(images["app-web-app"]!.inputs["name"]).toBe(known("web:other-id"));
    expect(ofType(declared, types.container)["app-web-1-app"]!.inputs).toMatchObject({
      command: ["serve", "--db", known("other-id")],
      envs: [known("DB=db://other-id"), "MODE=fast"],
    });
    const { environment } = commands["app-joiners"]!.inputs;
    const { SERF_GROUP_web_tags: written } = environment as Record<string, string>;
    expect(written).toEqual(preview ? pulumi.unknown : expect.stringContaining('"db":"other-id"'));
  },
);

describe("the engine", () => {
  const hostOf = (declared: readonly Declared[]) =>
    ofType(declared, types.provider)["default-app-engine"]!.inputs["host"];

  test("is that of a provider among the options, as for any Docker resource", async () => {
    const host = "tcp://there.example:2375";
    const opts = () => ({ provider: new docker.Provider("there", { host }) });
    expect(hostOf((await one({}, opts)).declared)).toBe(host);
    const dockerHost = "tcp://other.example:2375";
    expect(hostOf((await one({ dockerHost }, opts)).declared)).toBe(dockerHost);
  });

  test("is on a machine that the program creates: everything depends on its provider", async () => {
    const { declared } = await one({}, () => ({
      provider: new docker.Provider("there", { host: "tcp://there.example:2375" }),
      dependsOn: [new docker.Network("first")],
    }));
    const order = declared.map(({ name }) => name);
    expect(order.indexOf("default-app-engine")).toBeGreaterThan(order.indexOf("first"));
  });

  test("has a provider for containers of the program's own", async () => {
    const host = "tcp://there.example:2375";
    const providers: unknown[] = [];
    const { declared } = await run((Cluster) => {
      const provider = new docker.Provider("there", { host });
      const clusters = [
        new Cluster("app", { dockerHost: host }),
        new Cluster("given", {}, { provider }),
        new Cluster("client"),
        new Cluster("both", { dockerHost: host }, { provider }),
      ];
      providers.push(provider, ...clusters.map((cluster) => cluster.provider));
      return clusters;
    });
    expect(providers[2]).toBe(providers[0]);
    const hosts = ["app", "client", "both"].map(
      (name) => ofType(declared, types.provider)[`${name}-provider`]!.inputs["host"],
    );
    expect(hosts).toEqual([host, undefined, host]);
  });

  test.each([
    ["a provider", { context: "lab" }],
    ["a provider that also has a host", { context: "lab", host: "tcp://there.example:2375" }],
    ["the provider's variable", { host: "tcp://there.example:2375" }, "lab"],
    ["the program's configuration"],
  ])("is that of the context of %s", async (_, args?: docker.ProviderArgs, variable?: string) => {
    const [folder, host] = [temporaryFolder(), "ssh://lab.example"];
    writeContext(folder, "lab", host);
    vi.stubEnv("DOCKER_CONFIG", folder);
    vi.stubEnv("DOCKER_CONTEXT", variable);
    const { declared } = await run((Cluster) => {
      if (args === undefined) pulumi.runtime.setConfig("docker:context", "lab");
      return [new Cluster("app", {}, args && { provider: new docker.Provider("there", args) })];
    });
    expect(hostOf(declared)).toBe(host);
  });

  test("is that of the program's configuration for the provider", async () => {
    const { declared } = await run((Cluster) => {
      pulumi.runtime.setConfig("docker:host", "tcp://there.example:2375");
      return [new Cluster("app")];
    });
    expect(hostOf(declared)).toBe("tcp://there.example:2375");
  });
});

test("the docker client gets the provider's logins, and the user is warned about sshOpts", async () => {
  const registryAuth = ["one", "two"].map((name) => ({
    address: `${name}.example`,
    username: name,
    password: pulumi.secret("sesame"),
  }));
  const app = (image: string) => ({ count: 1, app: { image, port: 80 } });
  const { declared } = await one(
    { groups: { web: app("two.example/team/web:1"), db: app("postgres:18") } },
    () => ({ provider: new docker.Provider("far", { registryAuth }) }),
  );
  const environment = (group: string) =>
    ofType(declared, types.command)[`app-${group}-app-pull`]!.inputs["environment"];
  const { SERF_REGISTRY_LOGIN: login } = revealSecret(environment("web")) as Record<string, string>;
  expect(JSON.parse(login!)).toEqual({
    address: "two.example",
    username: "two",
    password: "sesame",
  });
  expect(environment("db")).toBeUndefined();
});

test("the message about an engine that does not answer names the provider's SSH options", async () => {
  answerWith(downEngine());
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  onTestFinished(() => warn.mockRestore());
  const program = async () => {
    const { SerfCluster } = await import("../../../../components/package/serfCluster.ts");
    const provider = new docker.Provider("far", {
      host: "ssh://down.example",
      sshOpts: ["-i", "key"],
    });
    new SerfCluster("app", {}, { provider });
  };
  await declare(program, { preview: true });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('sshOpts are ["-i","key"]'));
});

test.each([
  [
    "in one output, as programs in other languages have them",
    { token: "a", key: "b", own: "c", npm: "d" },
  ],
  [
    "not known to a preview, which takes those that apps and workloads ask for",
    { [unknownString]: unknownString },
  ],
])("all secrets may be %s", async (_, texts) => {
  const app = { image: "web:1", secrets: ["token"], secretEnvironment: { KEY: "key" } };
  const secrets = pulumi.secret(texts) as unknown as Record<string, string>;
  const build = { context: "./examples/web", secrets: ["npm"] };
  const work = { count: 1, workload: { build, secrets: ["own"] } };
  const { declared } = await one({ groups: { web: { count: 1, app }, work }, secrets });
  expect(declared.map(({ name }) => name)).toContain("app-web-1-app");
});

test("the scripts of a folder in the program reach the members, and run for their events", async () => {
  const handlerFolder = "./examples/web";
  const { declared } = await one({ handlerFolder, handlers: { serve: "user:serve" } });
  const [seedConfig] = configurationsIn(declared, "app-storage").groupConfigs;
  expect(seedConfig).toMatchObject({ edition: { folder: handlerFolder } });
  expect(seedConfig!.eventHandlers).toContain("user:serve=/usr/local/bin/handle serve 5");
});

test("only the seed publishes metrics, on loopback", async () => {
  const { declared } = await one({ metrics: { port: 19_746 } });
  const serving = Object.values(ofType(declared, types.container)).filter(({ inputs }) =>
    JSON.stringify(inputs["envs"]).includes("SERF_METRICS_ADDR"),
  );
  expect(serving.map(({ inputs }) => inputs["name"])).toEqual(["serf-test-app-seed"]);
  expect(serving[0]!.inputs["ports"]).toContainEqual({
    ip: "127.0.0.1",
    external: 19_746,
    internal: 9746,
    protocol: "tcp",
  });
});
