import { describe, expect, test } from "vitest";
import { settingsErrorsOf } from "../../support/settings.ts";

const services = { swarm: "services", registry: "registry.example/serf" };

test("services need a registry", () => {
  expect(settingsErrorsOf(services)).toEqual([]);
  expect(settingsErrorsOf({ swarm: "services" })).toEqual([
    "swarm is services, but registry is not set, from which the nodes pull the image; run " +
      "`pulumi config set registry registry.example:5000/serf` with your own",
  ]);
});

describe("settings that do not apply to services are rejected with the reason, not ignored", () => {
  test.each([
    [{ gossipPort: "8000" }, /^gossipPort is "8000", but swarm is services, and a service's ports/],
    [{ publishAddress: "10.0.0.1" }, /^publishAddress is "10\.0\.0\.1", .*`pulumi config rm pub/],
    [{ hostAgentIn: "container" }, /^hostAgentIn is "container", .* are tasks of a service;/],
    [{ hostAgentPort: "8001" }, /^hostAgentPort is "8001", /],
    [{ rpcPort: "8002" }, /^rpcPort is "8002", /],
    [{ retainData: "true" }, /^retainData is "true", .* a task's data ends with it;/],
    [{ tuneKernel: "true" }, /^tuneKernel is "true", .* cannot be reached from here;/],
    [{ startAfterPowerLoss: "true" }, /^startAfterPowerLoss is "true", .* starts tasks again/],
    [
      { groups: '{"rpc": 1}' },
      /^groups has the name "rpc", but swarm is services, .*; choose another name$/,
    ],
    [{ hostAgent: "false" }, /^hostAgent is false, but swarm is services, and commands ask/],
    [
      { join: "gateway" },
      /^join is gateway, .* of the seed's and of the hosts' service by name; run `pulumi config rm join`$/,
    ],
  ])("%j", (values, message) => {
    const errors = settingsErrorsOf({ ...services, ...values });
    expect(errors).toHaveLength(1);
    expect(errors[0]).toMatch(message);
  });

  test("defaults from Pulumi.yaml do not count as explicit choices", () => {
    const declared = {
      gossipPort: "auto",
      rpcPort: "auto",
      retainData: "false",
      tuneKernel: "false",
    };
    expect(settingsErrorsOf({ ...services, ...declared })).toEqual([]);
  });
});

test.each([
  ["startAfterPowerLoss", "true", "on one engine Docker starts all containers again by itself"],
  ["registry", "registry.example/serf", "one engine does not pull the image"],
])("settings that do not apply to a single engine are also rejected: %s", (key, value, reason) => {
  expect(settingsErrorsOf({ [key]: value })).toEqual([
    `${key} is "${value}", but neither engines nor swarm is set, and ${reason}; run \`pulumi config rm ${key}\``,
  ]);
});

describe("apps and the balancer of services", () => {
  const errors = (balancer: object, app: object = {}) =>
    settingsErrorsOf({
      ...services,
      groups: JSON.stringify({ web: { count: 1, app: { image: "nginx", port: 80, ...app } } }),
      balancer: JSON.stringify(balancer),
    });
  const open = { port: 80, address: "0.0.0.0" };

  test("are allowed", () => {
    expect(errors(open)).toEqual([]);
  });

  test.each([
    [{ port: 80 }, {}, /^balancer\.address is 127\.0\.0\.1, .*balancer\.address 0\.0\.0\.0`$/],
    [{ ...open, stats: 8404 }, {}, /^balancer\.stats is 8404, .* are not for everybody; run/],
    [{ ...open, haproxy: "balance source" }, {}, /^balancer\.haproxy is set, but swarm/],
    [
      open,
      { sharedVolumes: { data: "/data" } },
      /^groups\.web\.app\.sharedVolumes is .*, but the instances run on several hosts/,
    ],
    [open, { network: "shop" }, /^groups\.web\.app\.network is "shop", but only on one engine/],
  ])("%j, %j", (balancer, app, message) => {
    expect(errors(balancer, app)).toEqual([expect.stringMatching(message)]);
  });

  test.each<[string, unknown, string?]>([
    ["volumes", { data: "/data" }],
    ["assets", "/assets"],
    ["haproxy", "balance source", "set"],
    ["stopFirst", true],
    ["release", ["migrate", "--password=hunter2"], "set"],
    ["schedule", "0 3 * * *"],
  ])("an app whose %s is %j is refused", (key, value, shown = JSON.stringify(value)) => {
    const port = key === "schedule" ? undefined : 80;
    const found = `groups.web.app.${key} is ${shown}, but swarm is services, and `;
    expect(errors(open, { port, [key]: value })).toContainEqual(expect.stringContaining(found));
  });

  test("HAProxy's lines of an app are allowed as long as there is no balancer", () => {
    expect(errors({}, { haproxy: "balance source" })).toEqual([]);
  });
});

test("one engine needs no login, which is refused without showing it", () => {
  const errors = settingsErrorsOf({ registryUser: "robot-7f3a", registryPassword: "hunter2" });
  expect(errors).toEqual([
    expect.stringMatching(/^registryUser is set, but neither engines nor swarm is set/),
    expect.stringMatching(/^registryPassword is set, but neither engines nor swarm is set/),
  ]);
});

test("a user without a password, and a password without a user", () => {
  expect(settingsErrorsOf({ ...services, registryUser: "me" })).toEqual([
    "registryUser is set, but registryPassword is not; set both, or neither",
  ]);
  expect(settingsErrorsOf({ ...services, registryPassword: "x" })).toEqual([
    "registryPassword is set, but registryUser is not; set both, or neither",
  ]);
});

test("a password in plain text, which is never printed", () => {
  const values = { ...services, registryUser: "me", registryPassword: "hunter2" };
  expect(settingsErrorsOf(values)).toEqual([]);
  const [error, ...more] = settingsErrorsOf(values, { isSecret: () => false });
  expect(more).toEqual([]);
  expect(error).toMatch(
    /^registryPassword is in plain text .* config set --secret registryPassword`$/,
  );
  expect(error).not.toContain("hunter2");
});
