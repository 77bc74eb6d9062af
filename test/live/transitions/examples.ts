/**
 * Another value for each setting, or the reason why the transition test has none. A name such as `joiners/none` is one more
 * example for `joiners`. test/unit/live/transitions.test.ts fails for a setting that is missing here.
 */
import {
  type Change,
  files,
  modes,
  noteCommand,
  type Place,
  renderedFile,
  secret,
  server,
} from "./baseStack.ts";

export interface Example {
  readonly change: Change;
  /** What the stack has before and after it. */
  readonly needs: Change;
  /** Whether the previous value is refused afterwards, so that the change can only be completed. Default: false. */
  readonly isOneWay?: boolean;
}

type Examples = Readonly<Record<string, Example | string>>;

const set = (path: string, value: unknown, needs: Change = {}): Example => ({
  change: { [path]: value },
  needs,
});

/** Without the volume, a program has it in `detachedVolumes`, so that the change can be reverted. */
const attaching = (program: string, key: string, volumes: object, added: object): Example => ({
  change: { [`${program}.${key}`]: volumes, [`${program}.detachedVolumes`]: undefined },
  needs: { [`${program}.detachedVolumes`]: added },
});

/** What people change every week. Transitions draw these more often. */
export const everyday = [
  "events",
  "events/canary",
  "events/promotion",
  "joiners",
  "joiners/fewer",
  "groups/without-db",
  "group.count",
  "tags",
  "handlers",
  "handlerFolder",
  "agent",
  "limits.memory",
  "keyRotation",
  "gossipKey",
  "workload.environment",
  "template.source",
  "app.environment",
  "app.environment/two-releases",
  "transform",
];

export function examplesAt(place: Place): Examples {
  return {
    ...clusterExamples(place),
    ...groupExamples(place),
    ...workloadExamples(place),
    ...appExamples(place),
    ...balancerExamples(place),
  };
}

/** Ports and subnets that no other mode and no other test has. */
const port = ({ mode }: Place, offset: number) => 27_000 + modes.indexOf(mode) * 100 + offset;
const subnet = ({ mode }: Place, offset: number) =>
  `10.213.${240 + modes.indexOf(mode) * 2 + offset}.0/24`;

function site(place: Place): Change {
  const address = place.mode === "services" ? "0.0.0.0" : undefined;
  return { balancer: { port: port(place, 10), address } };
}

const built = (program: string, build: object = {}): Change => ({
  [`${program}.image`]: undefined,
  [`${program}.build`]: { context: `./${files}/image`, ...build },
});

function clusterExamples(place: Place): Examples {
  const advertised = { advertise: place.address };
  const metrics = { port: port(place, 4) };
  const { engines } = place.settings as { engines?: readonly object[] };
  const needsLogin = "the simulated registry has no login";
  const needsDestroy = "a change is refused until the stack is destroyed";
  const newSubnet = set("subnet", subnet(place, 1), {
    subnet: subnet(place, 0),
    maxUnavailable: undefined,
  });
  return {
    joiners: set("joiners", 3),
    "joiners/fewer": set("joiners", 1),
    "joiners/none": set("joiners", 0),
    groups: set("groups.plain", { count: 1 }),
    "groups/without-db": set("groups.db", undefined),
    tags: set("tags", { zone: "north" }),
    profile: set("profile", "wan"),
    agent: set("agent", { log_level: "debug" }),
    "agent/restart": set("agent", { tombstone_timeout: "10m" }),
    limits: set("limits", { memory: 160, cpus: 2 }),
    "limits.memory": set("limits.memory", 96),
    "limits.cpus": set("limits.cpus", 2),
    secrets: set("secrets.password", secret("newPassword")),
    // A key that has been retired must not return.
    gossipKey: {
      ...set("gossipKey", secret("newKey"), { gossipKey: secret("key") }),
      isOneWay: true,
    },
    keyRotation: set("keyRotation", 1),
    requireGossipKey: set("requireGossipKey", true, { gossipKey: secret("key") }),
    maxUnavailable: set("maxUnavailable", 2),
    convergenceTimeout: set("convergenceTimeout", 150),
    subnet: place.mode === "services" ? needsDestroy : newSubnet,
    join: set("join", "dns"),
    "join/gateway": set("join", "gateway"),
    gossipPort: set("gossipPort", port(place, 1)),
    publishAddress: set("publishAddress", place.address),
    advertise: set("advertise", place.address, { hostAgent: false }),
    advertisePorts: set("advertisePorts", `${port(place, 40)}-${port(place, 99)}`, advertised),
    peers: "it needs a second machine; test/live/long/peers has a random walk",
    encryptGossip: needsDestroy,
    hostAgent: set("hostAgent", false, { hostAgent: true }),
    hostAgentIn: set("hostAgentIn", "container", { hostAgentIn: "process" }),
    hostAgentPort: set("hostAgentPort", port(place, 2), { hostAgent: true }),
    rpcPort: set("rpcPort", port(place, 3), { hostAgent: true }),
    tuneKernel: "it changes the machine, on which other tests run",
    handlers: set("handlers.ping", "query:ping"),
    "handlers/built-in": set("handlers.load", false),
    handlerFolder: set("handlerFolder", `./${files}/edited-handlers`),
    events: set("events", [{ name: "deploy", payload: "v2" }]),
    "events/canary": set("events", [{ name: "deploy", payload: "v1", canary: "v2" }]),
    "events/promotion": set("events", [{ name: "deploy", payload: "v2" }], {
      events: [{ name: "deploy", payload: "v1", canary: "v2" }],
    }),
    "group.count/beside-a-canary": set("groups.web.count", 2, {
      events: [{ name: "deploy", payload: "v1", canary: "v2" }],
    }),
    "maxUnavailable/all": set("maxUnavailable", "all"),
    guests: set("guests", ["monitor-*"]),
    metrics: set("metrics", metrics),
    "metrics.port": set("metrics.port", port(place, 5), { metrics }),
    "metrics.address": set("metrics.address", place.address, { metrics }),
    protect: set("protect", true),
    retainData: set("retainData", true),
    owner: set("owner", "platform team", { owner: "web team" }),
    ttl: set("ttl", "8h"),
    deployOn: set("deployOn", "approval"),
    importedFrom: set("importedFrom", "shop"),
    extends: "it only gives other settings their values",
    dockerHost: needsDestroy,
    dockerCertPath: needsDestroy,
    swarm: needsDestroy,
    // Joiners do not move to an engine that is added, so only the host agent may be on it.
    engines: set("engines", engines?.slice(0, 1), {
      joiners: 0,
      "groups.db.on": { name: "a" },
      "groups.web.on": { name: "a" },
    }),
    startAfterPowerLoss: set("startAfterPowerLoss", true),
    registry: set("registry", `${String(place.settings["registry"])}-other`),
    registryUser: needsLogin,
    registryPassword: needsLogin,
    registryInsecure: "the simulated registry has no TLS",
    serfVersion: set("serfVersion", "0.10.4"),
    builderImage: "the tests have one image with Go; serfVersion compiles anew as well",
    runtimeImage: set("runtimeImage", place.images[1]),
    // No setting, but a change that only Pulumi knows of.
    transform: set("program.hasTransform", true),
  };
}

function groupExamples({ images }: Place): Examples {
  const plain = { "groups.plain": { count: 1 } };
  const program = { image: images[0], command: ["sh", "-c", server], minUptime: 0 };
  return {
    "group.count": set("groups.db.count", 1),
    "group.count/more": set("groups.db.count", 3),
    "group.count/app": set("groups.web.count", 2),
    "group.count/no-app": set("groups.web.count", 0),
    "group.tags": set("groups.db.tags", { rack: "a7" }),
    "group.handlers": set("groups.db.handlers", { ping: "query:ping" }),
    "group.agent": set("groups.db.agent", { log_level: "debug" }),
    "group.workload": set("groups.plain.workload", program, plain),
    "group.app": set("groups.plain.app", { ...program, minUptime: undefined }, plain),
    "group.on": set(
      "groups.plain.on",
      { name: "b" },
      { ...plain, "groups.plain.on": { name: "a" } },
    ),
    "group.serfVersion": set("groups.plain.serfVersion", "0.10.4", plain),
    "group.builderImage": "see builderImage",
    "group.runtimeImage": set("groups.plain.runtimeImage", images[1], plain),
  };
}

/** The settings that apps and workloads share. */
function programExamples(place: Place, kind: string, program: string): Examples {
  const own = (key: string, value: unknown, needs?: Change) => ({
    [`${kind}.${key}`]: set(`${program}.${key}`, value, needs),
  });
  return {
    ...own("image", place.images[1]),
    ...own("build", { context: `./${files}/other-image` }, built(program)),
    ...own("command", ["sh", "-c", server, "renamed"]),
    ...own("entrypoint", ["env", "ENTERED=1"]),
    ...own("environment", { MODE: "fast" }),
    ...own("envFile", `./${files}/variables.env`),
    ...own("secretEnvironment", { PASSWORD: "token" }),
    ...own("secrets", ["token"]),
    ...own("files", { "/srv/file": `./${files}/peers.tmpl` }),
    ...own("port", 8001),
    ...own("limits", { memory: 96 }),
    ...own("check", "/group"),
    ...own("checkCommand", "test -f /etc/passwd"),
    ...own("minUptime", 1),
    ...own("startTimeout", 100),
    ...own("stopTimeout", 5),
    ...own("containerOptions", { shmSize: 32 }),
    ...own("detachedVolumes", { old: "/old" }),
  };
}

function workloadExamples(place: Place): Examples {
  const workload = "groups.db.workload";
  const template = `${workload}.templates.${renderedFile}`;
  const own = (key: string, value: unknown, needs?: Change) => ({
    [`workload.${key}`]: set(`${workload}.${key}`, value, needs),
  });
  const second = { source: `${files}/edited.tmpl` };
  return {
    ...programExamples(place, "workload", workload),
    ...own("user", "0:1000"),
    ...own("ports", [`${port(place, 6)}:8000`], { "groups.db.count": 1 }),
    "workload.volumes": attaching(
      workload,
      "volumes",
      { data: "/data", more: "/more" },
      { more: "/more" },
    ),
    ...own("advertisePort", true, { advertise: place.address, hostAgent: false }),
    ...own("joinFirst", true, { [`${workload}.templates`]: undefined }),
    ...own("preStopCommand", `${noteCommand("stopping")}; true`),
    ...own("leaveCommand", `${noteCommand("leaving")}; true`),
    ...own("after", ["web"]),
    "workload.templates": set(`${workload}.templates./var/lib/serf/second`, second),
    "template.source": set(`${template}.source`, second.source),
    "template.check": set(`${template}.check`, "test -f"),
    "template.reload": set(`${template}.reload`, "restart"),
    "template.once": "such a file depends on the path by design",
    "build.context": set(`${workload}.build.context`, `./${files}/other-image`, built(workload)),
    "build.target": set(`${workload}.build.target`, "first", built(workload)),
  };
}

function appExamples(place: Place): Examples {
  const app = "groups.web.app";
  const own = (key: string, value: unknown, needs?: Change) => ({
    [`app.${key}`]: set(`${app}.${key}`, value, needs),
  });
  const routed = (more: Change = {}) => ({ ...site(place), ...more });
  const other = { image: place.images[0], command: ["sh", "-c", server], port: 8000 };
  const job = { image: place.images[0], command: "true", schedule: "0 3 1 1 *" };
  const ofJob = (key: string, value: unknown) => ({
    [`app.${key}`]: set(`groups.job.app.${key}`, value, { "groups.job": { count: 1, app: job } }),
  });
  const folder = { files: "/files" };
  return {
    ...programExamples(place, "app", app),
    ...own("user", "1000"),
    ...own("ports", [`${port(place, 7)}:8000`]),
    ...own("aliases", ["www"]),
    ...own("after", ["db"]),
    "app.environment/two-releases": set(
      "groups.api.app.environment",
      { MODE: "fast" },
      routed({
        [`${app}.after`]: ["db"],
        "groups.api": { count: 1, app: { ...other, check: "/passwd", path: "/group" } },
      }),
    ),
    ...own("release", ["true"]),
    ...own("releaseTimeout", 100, { [`${app}.release`]: ["true"] }),
    "app.volumes": attaching(app, "volumes", folder, folder),
    "app.sharedVolumes": attaching(app, "sharedVolumes", folder, folder),
    ...own("hostFolders", { "/zone": "/etc/passwd:ro" }),
    ...own("assets", "/etc/ssl"),
    ...own("network", "front", routed()),
    ...own("init", true),
    ...own("stopFirst", true),
    ...own("host", "shop.example", routed()),
    ...own("redirect", true, routed({ [`${app}.host`]: ["a.example", "b.example"] })),
    ...own("path", "/passwd", routed()),
    ...own("stripPath", true, routed({ [`${app}.path`]: "/shop" })),
    ...own("haproxy", "http-response set-header X-App web", routed()),
    "app.check/beside-a-host": set("groups.search.app.check", "/passwd", {
      ...routed({ [`${app}.host`]: "shop.example" }),
      "groups.search": {
        count: 1,
        app: { image: place.images[0], command: ["sh", "-c", server], port: 8000 },
      },
    }),
    "app.tcp": {
      change: { [`${app}.tcp`]: port(place, 8), [`${app}.internal`]: undefined },
      needs: routed({ [`${app}.check`]: undefined, [`${app}.internal`]: true }),
    },
    ...own(
      "internal",
      true,
      routed({ "groups.api": { count: 1, app: { ...other, path: "/group" } } }),
    ),
    "app.container": "it needs a container of the user's, which no setting declares",
    ...ofJob("schedule", "0 4 1 1 *"),
    ...ofJob("timeZone", "Europe/Berlin"),
    ...ofJob("runTimeout", 60),
    "build.dockerfile": set(`${app}.build.dockerfile`, "second.Dockerfile", built(app)),
    "build.args": set(`${app}.build.args`, { VERSION: "2" }, built(app)),
    "build.secrets": set(`${app}.build.secrets`, ["token"], built(app)),
    "build.pull": "it needs a registry that has the base image",
    "build.ssh": "it needs an SSH agent",
  };
}

function balancerExamples(place: Place): Examples {
  const own = (key: string, value: unknown, needs: Change = {}) => ({
    [`balancer.${key}`]: set(`balancer.${key}`, value, { ...site(place), ...needs }),
  });
  const certificate = { "secrets.certificate": secret("certificate") };
  const tls = { port: port(place, 12), certificate: "certificate" };
  const withTls = { ...certificate, "balancer.tls": tls };
  const needsAuthority = "it needs a certificate authority; see long/apps/certificates.test.ts";
  return {
    balancer: { change: site(place), needs: {} },
    ...own("port", port(place, 11)),
    // With several engines, the balancer may run on a host that lacks the place's address.
    ...own("address", place.mode === "engines" ? "0.0.0.0" : place.address),
    ...own("count", 2),
    ...own("answerTimeout", 30),
    ...own("idleTimeout", 600),
    ...own("maxConnections", 500),
    ...own("trustedProxies", ["192.0.2.0/24"]),
    ...own("guestNetworks", ["192.0.2.0/24"]),
    ...own("stats", port(place, 14)),
    "balancer.image": "the tests have one image with HAProxy",
    ...own("maintenance", true),
    ...own("accessLog", true),
    ...own("haproxy", "http-response set-header X-Site shop"),
    ...own("tls", tls, certificate),
    ...own("tls.port", port(place, 13), withTls),
    ...own("tls.certificate", "renamed", { ...withTls, "secrets.renamed": secret("certificate") }),
    ...own("tls.redirect", false, withTls),
    "balancer.tls.email": needsAuthority,
    "balancer.tls.directory": needsAuthority,
    "balancer.tls.directoryRoot": needsAuthority,
  };
}
