import { expect, test } from "vitest";
import { type Declared, labelsIn, ofType, stateOf, told, types } from "../../support/mocks.ts";
import { deploy } from "../../support/program.ts";

const db = { count: 1, app: { image: "postgres:18", port: 5432, volumes: { data: "/data" } } };
const web = { count: 1, app: { image: "nginx:1.29", port: 80, after: ["db"] } };
const groups = JSON.stringify({ db, web });
const commandOf = (declared: readonly Declared[], name: string) =>
  ofType(declared, types.command)[name];

test("one of several engines gets an instance's volumes from a command, with the labels that Pulumi declares", async () => {
  const engines = JSON.stringify([{ name: "b", host: "tcp://b.example:2375" }]);
  const config = {
    groups,
    engines,
    registry: "registry.example:5000/serf",
    owner: "ops",
    gossipPort: "auto",
    rpcPort: "auto",
  };
  const { declared } = await deploy({ config });
  const labels = labelsIn(ofType(declared, types.volume)["db-1-data"]!);
  expect(labels).toMatchObject({
    "serf.stack": "test",
    "serf.generation": "1",
    "serf.path": "/data",
    "serf.creator": "ops",
  });
  expect(told(declared, "db-app-b-preparation")["volumes"]).toEqual([
    { name: "serf-test-db-1-data", labels },
  ]);
  expect(commandOf(declared, "db-app-b-preparation")!.inputs).toMatchObject({
    create: expect.stringContaining("appPreparation") as string,
    environment: { DOCKER_HOST: "tcp://b.example:2375" },
  });
});

test("on a single engine only Pulumi creates them, and no process runs", async () => {
  const { declared } = await deploy({ config: { groups } });
  expect(told(declared, "db-app-preparation")).toMatchObject({ volumes: [] });
  expect(commandOf(declared, "db-app-preparation")!.inputs["create"]).toBeUndefined();
});

test("a balancer gets a command only if it has a volume, or takes its port from a proxy", async () => {
  const preparation = async (balancer: object, state = stateOf([])) => {
    const site = {
      web: { count: 1, app: { image: "nginx:1.29", port: 80, host: "shop.example" } },
    };
    const config = { groups: JSON.stringify(site), balancer: JSON.stringify(balancer) };
    const { declared } = await deploy({ config, state });
    return (
      commandOf(declared, "balancer-1-preparation") && told(declared, "balancer-1-preparation")
    );
  };
  expect(await preparation({ port: 80 })).toBeUndefined();
  expect(
    await preparation({ port: 80, tls: { port: 443, email: "ops@shop.example" } }),
  ).toMatchObject({
    volumes: ["serf-test-balancer-1-certificates"],
  });
  // A recorded one stays, or the next preview would show its deletion.
  expect(
    await preparation({ port: 80 }, stateOf([[types.command, "balancer-1-preparation", {}]])),
  ).toMatchObject({
    volumes: [],
    displaces: ["serf-test-balancer-port-80"],
  });
});
