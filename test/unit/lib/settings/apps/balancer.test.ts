import { expect, test } from "vitest";
import {
  balancerLimits,
  balancerSettings,
  parseBalancer,
  tlsSettings,
} from "../../../../../lib/settings/apps/balancer.ts";

type Values = Readonly<Record<string, unknown>>;

function parse(value: Values) {
  const errors: string[] = [];
  const balancer = parseBalancer(value, (error) => void errors.push(error));
  return { balancer, errors };
}

const defaults = {
  address: "127.0.0.1",
  port: 8080,
  tls: undefined,
  stats: undefined,
  image: undefined,
  maintenance: false,
  answerTimeout: 60,
  idleTimeout: 3600,
  maxConnections: 2000,
  trustedProxies: [],
  guestNetworks: [],
};

test("an empty map means no balancer", () => {
  expect(parse({})).toEqual({ balancer: undefined, errors: [] });
});

test.each<[Values, object?]>([
  [{ port: "80" }, { port: 80 }],
  [{ port: 80, address: "0.0.0.0", stats: 8404, maintenance: true, maxConnections: 500 }],
  [{ trustedProxies: ["10.0.0.0/8", "192.0.2.7", "host"], answerTimeout: 5, idleTimeout: 9 }],
  [{ tls: { port: 443, certificate: "site", redirect: false } }],
  [{ tls: { certificate: "site" } }, { tls: { port: 8443, certificate: "site", redirect: true } }],
  [
    { tls: { email: "ops@shop.example" } },
    {
      tls: {
        port: 8443,
        authority: {
          email: "ops@shop.example",
          directory: "https://acme-v02.api.letsencrypt.org/directory",
        },
        redirect: true,
      },
    },
  ],
])("%j", (value, expected = value) => {
  expect(parse(value)).toEqual({ balancer: { ...defaults, ...expected }, errors: [] });
});

test.each<[string, Values]>([
  [
    `balancer.port must be a whole number from 1 to 65535, or auto for a free one from 26000 to 26999, but is "0"`,
    { port: 0 },
  ],
  [
    `balancer.address must be an address of the host, 0.0.0.0 for all IPv4 addresses, or :: for those of IPv6 as well, but is "localhost"`,
    { address: "localhost" },
  ],
  [
    `balancer.colour is not a setting; the settings are ${Object.keys(balancerSettings).join(", ")}, tls`,
    { colour: 80 },
  ],
  [`balancer.tls must be a map, but is "true"`, { tls: true }],
  [
    `balancer.tls has neither email nor certificate; set email to your address, and certificates are ordered for all hosts`,
    { tls: { port: 443 } },
  ],
  [`balancer.tls.email must be an email address, but is "ops"`, { tls: { email: "ops" } }],
  [
    `balancer.tls.directory must be the URL of a directory, which begins with https://, but is "http://ca.example"`,
    { tls: { email: "ops@shop.example", directory: "http://ca.example" } },
  ],
  [
    `balancer.tls.directoryRoot must be a certificate in PEM, but is "ca.pem"`,
    { tls: { email: "ops@shop.example", directoryRoot: "ca.pem" } },
  ],
  [
    `balancer.tls.cert is not a setting; the settings are ${Object.keys(tlsSettings).join(", ")}`,
    { tls: { certificate: "site", cert: "site" } },
  ],
  [`balancer.trustedProxies must be a list, but is "10.0.0.1"`, { trustedProxies: "10.0.0.1" }],
  ...["10.0.0.0/33", "10.0.0.0/8/8", "cdn.example", "::1"].map((proxy): [string, Values] => [
    `balancer.trustedProxies[1] must be an IPv4 address or a range, for example 10.0.0.0/8, or host for the Docker host, but is "${proxy}"`,
    { trustedProxies: ["10.0.0.1", proxy] },
  ]),
  ['balancer.count must be a whole number from 1 to 2, but is "3"', { count: 3 }],
  [
    "balancer.stats is 65535, but balancer.count is 2, and the second balancer has the next port; choose a lower one",
    { count: 2, stats: 65535 },
  ],
  [`balancer.maintenance must be true or false, but is "yes"`, { maintenance: "yes" }],
])("%s", (error, value) => {
  expect(parse(value).errors).toEqual([error]);
});

// Otherwise an `up` of another version would release the apps of all running stacks again.
test("is written as in the states of running stacks", () => {
  const written = (value: Values) => JSON.stringify(parse(value).balancer);
  expect(written({ port: 80 })).toBe(
    '{"port":80,"address":"127.0.0.1","answerTimeout":60,"idleTimeout":3600,"maxConnections":2000,' +
      '"trustedProxies":[],"guestNetworks":[],"maintenance":false}',
  );
  const tls = { redirect: false, email: "ops@shop.example", certificate: "site" };
  const all = { image: "haproxy:3.2", haproxy: "#", accessLog: true, stats: 8404, count: 2, tls };
  expect(written(all)).toBe(
    '{"count":2,"port":8080,"address":"127.0.0.1","tls":{"port":8443,"certificate":"site","authority":' +
      '{"email":"ops@shop.example","directory":"https://acme-v02.api.letsencrypt.org/directory"},"redirect":false},' +
      '"answerTimeout":60,"idleTimeout":3600,"maxConnections":2000,"trustedProxies":[],"guestNetworks":[],' +
      '"stats":8404,"maintenance":false,"accessLog":true,"haproxy":"#","image":"haproxy:3.2"}',
  );
});

test("after a reload there is memory for the connections of two processes", () => {
  const memory = (maxConnections: number) =>
    balancerLimits(parseBalancer({ port: 80, maxConnections }, () => undefined)!).memory;
  expect(memory(2048)).toBe(128 + 80 + 80);
  expect(memory(10_240)).toBe(128 + 400 + 400);
});
