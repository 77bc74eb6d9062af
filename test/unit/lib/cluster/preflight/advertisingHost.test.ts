import type * as os from "node:os";
import { expect, test, vi } from "vitest";
import { checkAdvertisingHost } from "../../../../../lib/cluster/preflight/advertisingHost.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const host = vi.hoisted((): { hasProxy: boolean | undefined; interfaces: object } => ({
  hasProxy: true,
  interfaces: {},
}));

vi.mock("../../../../../lib/docker/userlandProxy.ts", () => ({
  hasUserlandProxy: () => Promise.resolve(host.hasProxy),
}));
vi.mock("../../../../../lib/docker/engineInfo.ts", () => ({
  isEngineOnThisHost: () => Promise.resolve(true),
}));
vi.mock("node:os", async (original) => ({
  ...(await original<typeof os>()),
  networkInterfaces: () => host.interfaces,
}));

const address = "192.0.2.10";

interface Case {
  readonly version?: string;
  readonly hasProxy?: boolean | undefined;
  readonly interfaces?: object;
  readonly advertise?: string | undefined;
  readonly peers?: string[];
  /** The seed's name in Serf according to the state. */
  readonly deployedAs?: string;
}

function check(given: Case) {
  const defaults = { version: "20.10.24", hasProxy: false, interfaces: {}, advertise: address };
  const { version, hasProxy, interfaces, advertise, peers = [] } = { ...defaults, ...given };
  Object.assign(host, { hasProxy, interfaces });
  const engine = Object.assign(new FakeEngine(), { version });
  engine.addContainer("other-seed", { udpPorts: [25_000, 26_000] });
  const memberNames = new Map(given.deployedAs === undefined ? [] : [["seed", given.deployedAs]]);
  const settings = { advertise, publishAddress: address, gossipPort: 25_000, peers };
  return checkAdvertisingHost(engine, settings, { memberNames });
}

const saying = (pattern: RegExp) => [expect.stringMatching(pattern) as unknown];
const stale = saying(/^advertise is 192.0.2.10, but Docker 20.10.24 runs without.*stale.* 23 or/);
const neighbour = [`${address}:26000`];

test.each<[Case, { errors?: unknown[]; warnings?: unknown[] }]>([
  [{}, { errors: stale }],
  [{ deployedAs: "seed" }, { errors: stale }],
  [{ deployedAs: "seed.s1" }, { warnings: stale }],
  [{ deployedAs: "seed.s1", peers: neighbour }, { warnings: stale }],
  [{ hasProxy: undefined }, { warnings: saying(/cannot be seen from here. If so, stale/) }],
  [{ hasProxy: undefined, deployedAs: "seed.s1" }, {}],
  [{ hasProxy: true, peers: neighbour }, {}],
  [{ advertise: undefined }, {}],
  [{ version: "23.0.0" }, {}],
  [{ version: "dev" }, {}],
  [
    { version: "28.5.2", peers: neighbour },
    { errors: saying(/^peers has 192.0.2.10:26000, but .* two stacks on this host .* 29 or/) },
  ],
  [{ version: "28.5.2", peers: [`${address}:25000`, `${address}:7946`, "192.0.2.11:26000"] }, {}],
  [{ version: "29.0.0", peers: neighbour }, {}],
])("the userland proxy with %j", async (given, expected) => {
  expect(await check(given)).toEqual({ errors: [], warnings: [], ...expected });
});

test("a new stack on a tunnel's address is told how to survive a reboot, unless the loopback interface has that address", async () => {
  const warnings = async (interfaces: object) =>
    (await check({ hasProxy: true, interfaces })).warnings;
  const tunnel = { address, family: "IPv4", mac: "00:00:00:00:00:00", internal: false };
  expect(await warnings({ wg0: [tunnel] })).toEqual(
    saying(/the tunnel wg0.*ExecStartPre=ip address replace 192.0.2.10\/32 dev lo/),
  );
  expect(await warnings({ wg0: [tunnel], lo: [{ ...tunnel, internal: true }] })).toEqual([]);
  expect(await warnings({ eth0: [{ ...tunnel, mac: "02:00:00:00:00:01" }] })).toEqual([]);
});
