import * as docker from "@pulumi/docker";
import { describe, expect, test } from "vitest";
import { ofType, revealSecret, types } from "../../../support/mocks.ts";
import { one, run, swarmManager } from "../support/clusters.ts";

// Clusters of a program on several engines, and as services of a Swarm.

const registry = {
  registry: "registry.example:5000/serf",
  registryUser: "ops",
  registryPassword: "sesame",
};
const engines = ["a", "b"].map((name) => ({ name, host: `tcp://${name}.example:2375` }));
const groups = { web: { count: 2, app: { image: "web:1", port: 80 } } };

/** Whether inputs have the password in plain text. */
function hasPlain(value: unknown): boolean {
  if (typeof value === "string") return value.includes(registry.registryPassword);
  if (typeof value !== "object" || value === null) return false;
  if ("4dabf18193072939515e22adb298388d" in value) return false;
  return Object.values(value).some(hasPlain);
}

describe("several engines", () => {
  test("have the members, each by a provider with the cluster's name", async () => {
    const { declared, outputs } = await one({ engines, ...registry, groups });
    const places = Object.values(ofType(declared, types.container)).map(
      ({ name, provider }) => `${name} ${provider!}`,
    );
    expect(places.sort()).toEqual([
      "app-seed app-engine-a",
      "app-web-1 app-engine-a",
      "app-web-1-app app-engine-a",
      "app-web-2 app-engine-b",
      "app-web-2-app app-engine-b",
      "app-web-proxy-a app-engine-a",
      "app-web-proxy-b app-engine-b",
    ]);
    expect(outputs).toMatchObject([{ network: "serf-test-app", apps: { web: "web:80" } }]);
  });

  test("take precedence over a provider, which the cluster may have inherited, and over the program's configuration", async () => {
    let own: docker.Provider | undefined;
    const { declared } = await run((Cluster) => {
      const provider = new docker.Provider("other", { host: "tcp://other" });
      const cluster = new Cluster("app", { engines, ...registry }, { provider });
      own = cluster.provider;
      return [cluster];
    }, swarmManager());
    const used = new Set(
      Object.values(ofType(declared, types.container)).map((item) => item.provider),
    );
    expect([...used].sort()).toEqual(["app-engine-a", "app-engine-b"]);
    expect(own).toBeDefined();
    const { inputs } = ofType(declared, types.provider)["app-provider"]!;
    expect(inputs["host"]).toBe(engines[0]!.host);
  });

  test("have the balancer on one of them, to which its URL leads", async () => {
    const balancer = { port: 8080, address: "0.0.0.0" };
    const { declared, outputs } = await one({ engines, ...registry, groups, balancer });
    const { provider } = ofType(declared, types.container)["app-balancer-1"]!;
    const place = provider!.replace("app-engine-", "");
    expect(outputs).toMatchObject([{ balancer: { url: `http://${place}.example:8080` } }]);
  });
});

test("services of a Swarm are declared on the engine of the given provider", async () => {
  const host = "tcp://manager.example:2375";
  const { declared, outputs } = await one(
    {
      swarm: "services",
      ...registry,
      groups,
      balancer: { port: 8080, address: "0.0.0.0" },
    },
    () => ({ provider: new docker.Provider("manager", { host }) }),
  );
  const services = Object.values(ofType(declared, "docker:index/service:Service"));
  expect(services.map(({ name, provider }) => `${name} ${provider!}`).sort()).toEqual(
    ["app-balancer", "app-host", "app-seed", "app-web", "serf-test-app-web-app"].map(
      (name) => `${name} manager`,
    ),
  );
  expect(outputs).toMatchObject([
    { apps: { web: "web:80" }, balancer: { url: "http://manager.example:8080" } },
  ]);
});

test.each([{ engines }, { swarm: "services" as const }])(
  "the registry's password stays a secret: %o",
  async (place) => {
    const { declared } = await one({ ...place, ...registry, joiners: 1 });
    const { inputs } = declared.find(({ type }) => type === "serf:index:SerfCluster")!;
    expect(revealSecret(inputs["registryPassword"])).toBe("sesame");
    expect(declared.filter((resource) => hasPlain(resource.inputs))).toEqual([]);
  },
);
