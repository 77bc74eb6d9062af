import { expect, test } from "vitest";
import { labelsIn, ofType, types } from "../../support/mocks.ts";
import { deploy } from "../../support/program.ts";

const web = { count: 1, app: { image: "nginx:1.29", port: 80, host: "shop.example" } };
const db = (tcp: number) => ({ count: 1, app: { image: "postgres:18", port: 5432, tcp } });

async function containers(balancer: object, groups: object = { web }) {
  const config = { groups: JSON.stringify(groups), balancer: JSON.stringify(balancer) };
  const { declared } = await deploy({ config });
  return ofType(declared, types.container);
}

const ports = (declared: Awaited<ReturnType<typeof containers>>) =>
  Object.fromEntries(
    Object.entries(declared).filter(([, one]) => labelsIn(one)["serf.role"] === "port"),
  );

test("two balancers publish nothing but their statistics, and each port has a container", async () => {
  const tls = { port: 443, email: "ops@shop.example" };
  const declared = await containers({ count: 2, port: 80, stats: 8404, tls });
  const published = (name: string) => declared[name]!.inputs["ports"];
  expect(published("balancer-1")).toMatchObject([{ external: 8404, ip: "127.0.0.1" }]);
  expect(published("balancer-2")).toMatchObject([{ external: 8405, ip: "127.0.0.1" }]);
  expect(Object.keys(ports(declared))).toEqual(["balancer-port-80", "balancer-port-443"]);
  expect(published("balancer-port-443")).toMatchObject([{ external: 443, ip: "127.0.0.1" }]);
});

test("a single balancer publishes its own ports", async () => {
  const declared = await containers({ port: 80 });
  expect(ports(declared)).toEqual({});
  expect(declared["balancer-1"]!.inputs["ports"]).toMatchObject([{ external: 80 }]);
});

test("adding an app or changing the connection limit leaves existing ports unchanged", async () => {
  const before = ports(await containers({ count: 2, port: 80 }, { web, db: db(5432) }));
  const after = ports(
    await containers(
      { count: 2, port: 80, maxConnections: 50 },
      { web, db: db(5432), other: db(5431) },
    ),
  );
  expect(Object.keys(after)).toHaveLength(3);
  for (const [name, one] of Object.entries(before)) expect(after[name]!.inputs).toEqual(one.inputs);
});
