// Whatever a setting changes, the review names that setting. The cases come from the tables of settings, so a new setting
// fails here until it has an example, and until `lib/review/reasons.ts` knows the inputs that it changes.
import { readFileSync } from "node:fs";
import { rootCertificates } from "node:tls";
import { describe, expect, test } from "vitest";
import { isMap } from "../../../../lib/system/json.ts";
import { markdownReview } from "../../../../lib/review/markdown.ts";
import { appSettings } from "../../../../lib/settings/apps/app.ts";
import { balancerSettings, tlsSettings } from "../../../../lib/settings/apps/balancer.ts";
import { buildSettings } from "../../../../lib/settings/program/build.ts";
import { limitSettings } from "../../../../lib/settings/limits.ts";
import { groupKeys } from "../../../../lib/settings/readGroups.ts";
import { table } from "../../../../lib/settings/table.ts";
import type { Setting } from "../../../../lib/settings/values/kinds.ts";
import { workloadSettings } from "../../../../lib/settings/program/workload.ts";
import { type Config, deployed, type DeployedStack, previewOf } from "../../support/review.ts";

const below = (prefix: string, settings: Readonly<Record<string, Setting<unknown> | undefined>>) =>
  Object.entries(settings).map(([key, setting]) => [prefix + key, setting] as const);

const settings = new Map([
  ...below("", table),
  ...below("limits.", limitSettings),
  ...below("groups.plain.", Object.fromEntries(groupKeys.map((key) => [key, undefined]))),
  ...below("groups.work.workload.", workloadSettings),
  ...below("groups.work.workload.build.", buildSettings),
  ...below("groups.web.app.", appSettings),
  ...below("balancer.", balancerSettings),
  ...below("balancer.tls.", tlsSettings),
]);

const registry = "registry.example:5000/serf";
const engines = ["a", "b"].map((name) => ({
  name,
  host: `tcp://${name}.example:2375`,
  labels: { name },
}));
const [key, otherKey] = ["a", "b"].map((fill) => Buffer.alloc(32, fill).toString("base64"));
const certificate = readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8");
const workload = { image: "nginx:1.29", port: 80, secretEnvironment: { PASSWORD: "password" } };
const app = { image: "web:1", port: 8000, check: "/" };

const containers = {
  gossipKey: key,
  secrets: { password: "first-marker", other: "second-marker" },
  groups: { plain: { count: 1 }, work: { count: 1, workload } },
};

/** Changes of a configuration by path. */
const site = { groups: { web: { count: 1, app } }, balancer: { port: 8080 }, hostAgent: false };
const inSwarm = { registry, gossipPort: "auto", rpcPort: "auto" };
const services = { ...inSwarm, swarm: "services", "groups.work": undefined };
const siteOfServices = { ...services, ...site, hostAgent: true, "balancer.address": "0.0.0.0" };
const onEngines = { ...inSwarm, engines, "groups.work": undefined };
const advertised = { advertise: "192.0.2.10", gossipPort: "auto" };
const generatedKey = { gossipKey: undefined };
const built = { "groups.work.workload": { build: { context: "examples/web" } } };
const withTls = { "groups.web.app.host": "a.example", "balancer.tls.email": "a@a.example" };
const job = { "groups.web.app": { image: "web:1", schedule: "@daily" }, balancer: undefined };
const login = { ...services, registryUser: "anna", registryPassword: "first-marker" };

/** Another value, what the stack needs before, and what has to change with it. A switch or a number with a default needs no example. */
const examples: Readonly<Record<string, readonly [value: unknown, stack?: Config, also?: Config]>> =
  {
    joiners: [2],
    groups: [{ ...containers.groups, more: 1 }],
    join: ["gateway"],
    subnet: ["172.31.0.0/24"],
    gossipPort: [7950],
    metrics: [{ port: 9746 }],
    publishAddress: ["192.0.2.10"],
    advertise: ["192.0.2.11", { gossipPort: "auto" }],
    advertisePorts: ["26000-26255", advertised],
    peers: [["192.0.2.11:25000"], advertised],
    encryptGossip: [false, { ...advertised, ...generatedKey }],
    hostAgentIn: ["container"],
    rpcPort: [7380],
    dockerHost: ["ssh://b.example", { dockerHost: "ssh://a.example" }],
    dockerCertPath: ["/certs", { dockerHost: "tcp://a.example:2376" }],
    engines: [engines.slice(0, 1), onEngines],
    limits: [{ memory: 96, cpus: 2 }],
    profile: ["wan"],
    agent: [{ reconnect_timeout: "1h", enable_compression: false }],
    maxUnavailable: [1],
    tags: [{ zone: "a" }],
    handlers: [{ hosts: "member-join" }],
    handlerFolder: ["examples/haproxy/web"],
    events: [[{ name: "deployed" }], { handlers: { hosts: "user" } }],
    guests: [["laptop"]],
    balancer: [undefined, site],
    gossipKey: [otherKey],
    keyRotation: [1, generatedKey],
    swarm: ["off", services, { registry: undefined }],
    registry: ["registry.example:5000/other", onEngines],
    registryUser: ["ben", login],
    registryPassword: ["second-marker", login],
    registryInsecure: [true, services],
    startAfterPowerLoss: [true, onEngines],
    secrets: [{ ...containers.secrets, password: "third-marker" }],
    extends: ["test/unit/support/common.yaml"],
    owner: ["anna"],
    ttl: ["8h"],
    deployOn: ["approval"],
    importedFrom: ["shop"],
    serfVersion: ["0.10.4"],
    builderImage: ["golang:1.26"],
    runtimeImage: ["busybox:1.36"],
    "groups.plain.count": [0],
    "groups.plain.tags": [{ zone: "a" }],
    "groups.plain.handlers": [{ load: false }],
    "groups.plain.agent": [{ log_level: "debug" }],
    "groups.plain.workload": [{ image: "nginx:1.29" }],
    "groups.plain.app": [{ image: "worker:1" }],
    "groups.plain.on": [{ name: "b" }, { ...onEngines, "groups.plain.on": { name: "a" } }],
    "groups.plain.serfVersion": ["0.10.4"],
    "groups.plain.builderImage": ["golang:1.26"],
    "groups.plain.runtimeImage": ["busybox:1.36"],
    ...within("groups.work.workload.", {
      image: ["nginx:1.30"],
      build: ["examples/shop", built],
      command: [["serve", "third-marker"]],
      environment: [{ MODE: "third-marker" }],
      secretEnvironment: [{ PASSWORD: "other" }],
      containerOptions: [{ shmSize: 64 }],
      stopTimeout: [20],
      user: [undefined, { "groups.work.workload.user": "101" }],
      port: [81],
      ports: [["8081:80"]],
      advertisePort: [true, advertised],
      limits: [{ memory: 64 }],
      entrypoint: [["serve", "third-marker"]],
      envFile: [".npmrc"],
      secrets: [["other"]],
      files: [{ "/serve": "examples/web/serve" }],
      templates: [
        { "/a.cfg": { source: ".npmrc", check: "test third-marker", reload: ["third-marker"] } },
      ],
      volumes: [{ data: "/data" }],
      detachedVolumes: [{ data: "/data" }],
      check: ["/health"],
      checkCommand: ["test third-marker"],
      preStopCommand: ["step-down third-marker"],
      leaveCommand: ["drain third-marker"],
      minUptime: [10],
      startTimeout: [10],
      after: [["plain"], { "groups.plain": { count: 1, app: { image: "worker:1" } } }],
      "build.context": ["examples/shop", built],
      "build.dockerfile": ["serve", built],
      "build.target": ["last", built],
      "build.args": [{ VERSION: "third-marker" }, built],
      "build.secrets": [["other"], built],
      "build.pull": [true, built],
      "build.ssh": [["default"], built],
    }),
    ...within("groups.web.app.", {
      image: ["web:2"],
      build: ["examples/shop", { "groups.web.app": { build: "examples/web", port: 8000 } }],
      container: ["b", { "groups.web.app": { container: "a", port: 8000 } }],
      port: [8001],
      stopFirst: [true],
      check: ["/health"],
      checkCommand: ["true"],
      host: ["a.example"],
      redirect: [true, { "groups.web.app.host": ["a.example", "b.example"] }],
      path: ["/shop"],
      stripPath: [true, { "groups.web.app.path": "/shop" }],
      haproxy: ["http-request deny"],
      tcp: [5432, { "groups.web.app.check": undefined }],
      ports: [["2222:22"]],
      internal: [true, { balancer: undefined }],
      aliases: [["www"]],
      after: [["plain"], { "groups.plain": { count: 1, app: { image: "worker:1" } } }],
      entrypoint: [["serve"]],
      command: [["serve"]],
      release: [["migrate"]],
      environment: [{ MODE: "third-marker" }],
      envFile: [".npmrc"],
      secretEnvironment: [{ PASSWORD: "password" }],
      secrets: [["password"]],
      files: [{ "/serve": "examples/web/serve" }],
      volumes: [{ data: "/data" }],
      sharedVolumes: [{ data: "/data" }],
      detachedVolumes: [{ data: "/data" }],
      hostFolders: [{ "/data": "/srv/data" }],
      assets: ["/assets"],
      network: ["front"],
      limits: [{ memory: 64 }],
      user: ["101"],
      containerOptions: [{ shmSize: 64 }],
      schedule: ["@hourly", job],
      timeZone: ["Europe/Berlin", job],
      runTimeout: [60, job],
      minUptime: [10],
    }),
    ...within("balancer.", {
      address: ["0.0.0.0"],
      trustedProxies: [["10.0.0.0/8"]],
      guestNetworks: [["10.0.0.0/8"]],
      stats: [8404],
      image: ["haproxy:3.3"],
      haproxy: ["http-request deny"],
      "tls.port": [8444, withTls],
      "tls.certificate": ["certificate", { ...withTls, "secrets.certificate": certificate }],
      "tls.email": ["a@a.example", { "groups.web.app.host": "a.example" }],
      "tls.directory": ["https://acme.example/directory", withTls],
      "tls.directoryRoot": [rootCertificates[0], withTls],
      "tls.redirect": [false, withTls],
    }),
  };

function within(prefix: string, part: typeof examples): typeof examples {
  return Object.fromEntries(
    Object.entries(part).map(([path, example]) => [prefix + path, example]),
  );
}

function exampleOf(path: string): (typeof examples)[string] {
  const fallback = settings.get(path)?.default ?? "";
  if (path in examples) return examples[path]!;
  if (/^(true|false)$/.test(fallback)) return [fallback === "false"];
  if (/^\d+$/.test(fallback)) return [Number(fallback) + 1];
  throw new Error(`${path} needs an example.`);
}

function changed(config: Config, changes: Config): Config {
  const set = (map: unknown, [first, ...rest]: readonly string[], value: unknown): Config => {
    const parent = isMap(map) ? map : {};
    return { ...parent, [first!]: rest.length > 0 ? set(parent[first!], rest, value) : value };
  };
  return Object.entries(changes).reduce(
    (all, [path, value]) => set(all, path.split("."), value),
    config,
  );
}

const stacks = new Map<string, DeployedStack>();

async function expectNamed(
  path: string,
  value: unknown,
  stack: Config,
  also: Config = {},
): Promise<void> {
  const config = changed(containers, stack);
  const id = JSON.stringify(config);
  if (!stacks.has(id)) stacks.set(id, await deployed(config));
  const preview = await previewOf(stacks.get(id)!, changed(config, { [path]: value, ...also }));
  const review = markdownReview(preview, { stack: "test" });
  const rows = review.split("\n").map((line) => line.slice(2, -2).split(" | "));
  // One is a part of the other.
  const isSetting = (name = "") => `${name}.`.startsWith(`${path}.`) || path.startsWith(`${name}.`);

  const listed = rows
    .filter((row) => row.length === 3)
    .slice(2)
    .map(([name]) => name);
  expect(listed).not.toEqual([]);
  expect(listed.filter((name) => !isSetting(name))).toEqual(Object.keys(also));
  const members = rows.filter((row) => row.length === 4).slice(2);
  const isExplained = (why = "") =>
    why
      .split(/, |: .*/)
      .filter(Boolean)
      .every(isSetting) && why !== "";
  expect(members.filter(([, , , why]) => !isExplained(why))).toEqual([]);
  expect(review).not.toMatch(new RegExp(`-marker|${key!}|${otherKey!}`));
}

describe("a review lists a changed setting, and gives it as the only reason for each member that changes", () => {
  test.for([...settings.keys()])("%s", async (path) => {
    const [value, stack, also] = exampleOf(path);
    const needsSite = /^(groups\.web|balancer)\./.test(path);
    await expectNamed(path, value, { ...(needsSite && site), ...stack }, also);
  });

  test("an empty argument, which the provider takes as another input", () =>
    expectNamed("groups.work.workload.command", ["serve", "", "a"], {
      "groups.work.workload.command": ["serve", "b", "", "a"],
    }));

  const variants = {
    services: [
      services,
      "agent",
      "limits",
      "profile",
      "tags",
      "gossipKey",
      "maxUnavailable",
      "joiners",
    ],
    "a site of services": [siteOfServices, "balancer.port", "groups.web.app.host"],
    advertised: [advertised, "advertise", "publishAddress", "groups.work.workload.port"],
    "a host agent in a container": [
      { hostAgentIn: "container" },
      "hostAgentPort",
      "rpcPort",
      "gossipPort",
    ],
  } as const;
  describe.for(Object.entries(variants))("%s", ([, [stack, ...paths]]) => {
    test.for(paths)("%s", (path) => expectNamed(path, exampleOf(path)[0], stack));
  });
});
