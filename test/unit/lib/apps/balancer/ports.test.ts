import { expect, test } from "vitest";
import { balancerPorts, keepTcpPorts } from "../../../../../lib/apps/balancer/ports.ts";
import { parseBalancer } from "../../../../../lib/settings/apps/balancer.ts";
import { tcpPorts } from "../../../../../lib/settings/apps/ports.ts";

const https = { tls: { port: 443, certificate: "site" } };

const read = (values: object) => parseBalancer({ port: 80, ...values }, () => undefined)!;

test("the order of the apps does not change the published ports", () => {
  const apps = [{ group: "web" }, { group: "db", tcp: 5432 }, { group: "cache", tcp: 6379 }];
  const balancer = read({ ...https, stats: 8404, address: "10.0.0.1" });
  const ports = balancerPorts(balancer, apps);
  expect(ports.map(({ internal, address, port }) => `${address}:${port}->${internal}`)).toEqual([
    "10.0.0.1:80->8080",
    "10.0.0.1:443->8443",
    "127.0.0.1:8404->8404",
    "10.0.0.1:5432->9000",
    "10.0.0.1:6379->9001",
  ]);
  expect(balancerPorts(balancer, apps.toReversed())).toEqual(ports);
});

test("an app keeps its container port when other apps are added or removed", () => {
  const insides = (ports: readonly number[], published: readonly [number, number][]) => {
    const apps = ports.map((tcp) => ({ group: `p${tcp}`, tcp }));
    return tcpPorts(keepTcpPorts(apps, new Map(published))).map(({ internal }) => internal);
  };
  expect(insides([5432, 5433], [])).toEqual([9000, 9001]);
  const previous: [number, number][] = [
    [5432, 9000],
    [5433, 9001],
  ];
  // The previous app at 9000 must not receive the other app's connections.
  expect(insides([5433], previous)).toEqual([9001]);
  expect(insides([5400, 5433], previous)).toEqual([9002, 9001]);
  // A port that served HTTP counts as new when it is used for TCP.
  expect(insides([80], [[80, 8080]])).toEqual([9000]);
});

test("a port that follows from the order of ports is omitted, so that it causes no change", () => {
  const apps = [{ group: "web" }, { group: "db", tcp: 5432 }, { group: "cache", tcp: 6379 }];
  const published = balancerPorts(read({}), apps).map(
    ({ port, internal }) => [port, internal] as const,
  );
  expect(keepTcpPorts(apps, new Map(published))).toEqual(apps);
});

test("IPv6 ports are also published for IPv4, and the statistics only on this host", () => {
  const ports = balancerPorts(read({ stats: 8404, address: "::" }), []);
  expect(ports.map(({ address, port }) => [address, port])).toEqual([
    ["0.0.0.0", 80],
    ["::", 80],
    ["127.0.0.1", 8404],
  ]);
});
