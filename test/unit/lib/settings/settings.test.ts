import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { table } from "../../../../lib/settings/table.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { errorLike, settingsErrorsOf, place } from "../../support/settings.ts";

test("an empty configuration has the documented defaults", () => {
  expect(parseSettings({}, { ...place, recorded: {} })).toMatchObject({
    groups: [{ name: "joiner", count: 3 }],
    subnet: { cidr: "10.83.129.0/24" },
    gossipPort: 23129,
    publishAddress: "127.0.0.1",
    hostAgent: true,
    rpcPort: 24129,
    owner: undefined,
    ttl: undefined,
    extends: undefined,
    importedFrom: undefined,
    convergenceTimeout: 60,
    profile: "lan",
    limits: { memory: 128, cpus: 1 },
    maxUnavailable: "auto",
    serfVersion: "0.11.0",
    tags: {},
    builderImage: undefined,
    runtimeImage: undefined,
  });
});

const port = "a whole number from 1 to 65535, or auto for a free one from";
const host = "unix:///PATH, tcp://HOST[:PORT] or ssh://[USER@]HOST[:PORT]";
const network =
  "a private IPv4 network in CIDR notation, from /16 to /28, for example 172.30.0.0/24";

test.each<[key: string, allowed: string, ...values: string[]]>([
  ["joiners", "a whole number from 0 to 1000", "-1", "2.5", "many", "1001", "1e3"],
  ["convergenceTimeout", "a whole number from 1 to 3600", "0"],
  ["gossipPort", `${port} 23000 to 23255`, "65536", "0", "random"],
  ["rpcPort", `${port} 24000 to 24255`, "0"],
  ["hostAgentPort", "a whole number from 1024 to 65535", "80"],
  ["keyRotation", "a whole number from 0 to 1000000", "-1"],
  [
    "maxUnavailable",
    "a whole number from 1 to 1000, all, or auto for one member and then a quarter at a time, in each group with a workload or a declared event",
    "0",
    "25%",
  ],
  ["hostAgent", "true or false", "yes", "1", "on"],
  ["join", "one of ip, dns, gateway", "link"],
  ["profile", "one of lan, wan, local", "WAN"],
  ["hostAgentIn", "one of auto, process, container", "vm"],
  ["serfVersion", "one of 0.11.0, 0.10.4", "0.9.4", "toString"],
  ["dockerHost", host, "http://there:2375", "/var/run/docker.sock", "ssh://-oProxyCommand=x"],
  ["publishAddress", "an IPv4 address of the host", "localhost"],
  ["subnet", `${network}, or auto for a free one in 10.83`, "172.30.0.1/24", "8.8.8.0/24", "any"],
  ["owner", "at most 64 letters, digits, spaces and characters of . _ @ + -", "a\nb"],
  ["ttl", "a whole number of minutes, hours or days, for example 90m, 8h or 3d", "8", "0h", "1.5d"],
  ["runtimeImage", "an image reference", "-x"],
  ["groups", "a map", "[]"],
  ["tags", "a map", "[]"],
  ["events", "a list", "{}"],
  [
    "handlers",
    'a map from scripts in docker/handlers to events, for example {"deploy":"user:deploy"}',
    ...["[]", "false", "user:deploy", "null"],
  ],
])("%s is refused with what is allowed: %s", (key, allowed, ...values) => {
  for (const value of values) {
    expect(settingsErrorsOf({ [key]: value })).toEqual([
      expect.stringMatching(
        errorLike(`${key} must be ${allowed}…, but is ${JSON.stringify(value)}`),
      ),
    ]);
  }
});

test("maxUnavailable is a number, all or auto", () => {
  const of = (maxUnavailable: string) => parseSettings({ maxUnavailable }, place).maxUnavailable;
  expect(["all", "auto", "2"].map(of)).toEqual(["all", "auto", 2]);
});

test("limits have bounds and known names", () => {
  const limits = { memory: 64, cpus: 0.5 };
  expect(parseSettings({ limits: JSON.stringify(limits) }, place).limits).toEqual(limits);
  expect(settingsErrorsOf({ limits: '{"memory":16,"cpus":"half","disk":1}' })).toEqual([
    "limits.disk is not a setting; the settings are memory, cpus",
    'limits.memory must be a whole number from 32 to 65536, but is "16"',
    'limits.cpus must be a number from 0.1 to 64, but is "half"',
  ]);
});

test("an empty string for handlers means only the default handlers", () => {
  expect(parseSettings({ handlers: "" }, place).handlers).toMatchObject([{ name: "load" }]);
});

test("a guest's name is refused as it is written", () => {
  expect(settingsErrorsOf({ guests: '["-",5]' })).toEqual([
    'guests[0] must be a name with a letter or a digit, but is "-"',
    "guests[1] must be a name with a letter or a digit, but is 5",
  ]);
});

describe("the gossip key", () => {
  const key = Buffer.alloc(32, 7).toString("base64");

  test("is accepted when it is encrypted", () => {
    expect(parseSettings({ gossipKey: key }, place).gossipKey).toBe(key);
  });

  test.each([
    [{ gossipKey: "no key" }, "gossipKey must be base64 of 16, 24 or 32 bytes, but is not base64"],
    [{ gossipKey: "c2hvcnQ=" }, "gossipKey must be base64 of 16, 24 or 32 bytes, but has 5 bytes"],
    [{ gossipKey: key, keyRotation: "2" }, "keyRotation is 2, but gossipKey is set"],
    [
      { requireGossipKey: "true" },
      "openssl rand -base64 32 | pulumi config set --secret gossipKey",
    ],
  ])("%j is refused", (values, error) => {
    const [first, ...others] = settingsErrorsOf(values);
    expect(first).toContain(error);
    expect(others).toEqual([]);
  });

  test("is refused in plain text, and never printed", () => {
    const [error, ...others] = settingsErrorsOf({ gossipKey: key }, { isSecret: () => false });
    expect(error).toContain("gossipKey is in plain text");
    expect(error).not.toContain(key);
    expect(others).toEqual([]);
  });
});

test.each<[object, Record<string, string>, string]>([
  [{}, {}, "process"],
  [{ platform: "darwin" }, {}, "container"],
  [{ engine: { host: "unix:///run/other.sock" } }, {}, "process"],
  [{ engine: { host: "ssh://there" } }, {}, "container"],
  [{ engine: { host: "ssh://there" } }, { dockerHost: "unix:///run/docker.sock" }, "process"],
  [{}, { dockerHost: "tcp://there:2376" }, "container"],
  [{}, { hostAgentIn: "container" }, "container"],
  [{}, { advertise: "192.0.2.10" }, "container"],
  [{ killsProcesses: true }, {}, "container"],
  [{ killsProcesses: true, needsHostProcess: true }, {}, "process"],
  [{ needsHostProcess: true }, { advertise: "192.0.2.10" }, "process"],
  [{ needsHostProcess: true, platform: "darwin" }, { advertise: "192.0.2.10" }, "container"],
  [{ recordedHostAgentIn: "process" }, { advertise: "192.0.2.10" }, "process"],
  [{ recordedHostAgentIn: "container" }, { tuneKernel: "true" }, "container"],
])("the host agent on %j with %j is a %s", (where, values, expected) => {
  expect(parseSettings(values, { ...place, ...where }).hostAgentIn).toBe(expected);
});

describe("automatic values", () => {
  test("come from the state, and are otherwise chosen to avoid the configured ones", () => {
    const automatic = { subnet: "auto", gossipPort: "auto", rpcPort: "auto" };
    expect(parseSettings(automatic, place)).toMatchObject({
      subnet: { cidr: "172.30.0.0/24" },
      gossipPort: 7946,
      rpcPort: 7373,
    });
    const fresh = { ...place, recorded: {} };
    expect(parseSettings({ rpcPort: "23129" }, fresh)).toMatchObject({
      gossipPort: 23130,
      rpcPort: 23129,
    });
    const taken = { subnets: ["10.83.128.0/23"], ports: new Set([23129, 23130, 24129]) };
    expect(parseSettings({}, { ...fresh, taken })).toMatchObject({
      subnet: { cidr: "10.83.130.0/24" },
      gossipPort: 23131,
      rpcPort: 24130,
    });
  });

  test("have room for all apps of a new stack, twice while they change", () => {
    const web = (count: number) => JSON.stringify({ web: { count, app: { image: "web" } } });
    const subnetFor = (count: number) =>
      parseSettings({ groups: web(count) }, { ...place, recorded: {} }).subnet.cidr;
    expect([15, 16].map(subnetFor)).toEqual(["10.83.129.0/24", "10.83.128.0/23"]);
  });

  test("have room for all joiners of a new stack; the state's subnet stays", () => {
    const groups = '{"web":{"count":300}}';
    const { subnet } = parseSettings({ joiners: "600", groups }, { ...place, recorded: {} });
    expect(subnet.cidr).toBe("10.83.128.0/21");
    expect(settingsErrorsOf({ joiners: "300" })).toHaveLength(1);
  });
});

test("an owner may be a name in any language, and a ttl is kept as written", () => {
  const lease = { owner: "Ánna Öz @ops", ttl: "90m" };
  expect(parseSettings(lease, place)).toMatchObject(lease);
});

test("all errors are reported at once, also an unknown key", () => {
  expect(() => parseSettings({ joiners: "-1", hostAgent: "maybe", joinerz: "3" }, place)).toThrow(
    /^The configuration has 3 errors:\n {2}- joiners .*\n.*\n {2}- joinerz is not a setting; did you mean joiners\?$/,
  );
});

test("an invalid value is not also reported as a conflict", () => {
  const app = (path: string) => ({ count: 1, app: { image: "nginx:1", port: 80, path } });
  const groups = { a: app("a"), b: app("b") };
  const errors = settingsErrorsOf({ balancer: '{"port":8080}', groups: JSON.stringify(groups) });
  expect(errors.map((error) => error.split(" ")[0])).toEqual([
    "groups.a.app.path",
    "groups.b.app.path",
  ]);
});

test("a Serf release with a known vulnerability is refused with the reason", () => {
  expect(settingsErrorsOf({ serfVersion: "0.10.2" })).toEqual([
    'serfVersion must be one of 0.11.0, 0.10.4, but is "0.10.2"; 0.10.2 lacks the fix for security advisory ' +
      "HCSEC-2026-18, which 0.10.4 has",
  ]);
});

test("the defaults in Pulumi.yaml are the same as the program's", () => {
  const { config } = parse(readFileSync("Pulumi.yaml", "utf8")) as {
    config: Record<string, { default: unknown }>;
  };
  // The file also has Pulumi's own settings, and may have a user's keys.
  const declared = Object.entries(config).filter(([key]) => key in table);
  const values = declared.map(([key, { default: fallback }]) => [
    key,
    typeof fallback === "string" ? fallback : JSON.stringify(fallback),
  ]);
  expect(parseSettings(Object.fromEntries(values) as Record<string, string>, place)).toEqual(
    parseSettings({}, place),
  );
});
