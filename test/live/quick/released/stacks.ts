/** The stacks that the released version brings up for the tests, and their configurations. */
import { chmodSync, mkdirSync } from "node:fs";
import type { Project } from "../../support/project.ts";
import type { SwarmBed } from "../../swarm/bed/swarmBed.ts";

const common = {
  // Chosen when a stack is brought up. Then they stay, in the state.
  subnet: "auto",
  gossipPort: "auto",
  rpcPort: "auto",
  owner: "released",
  convergenceTimeout: 180,
} as const;

/** Those on one engine, by name. */
export const onOneEngine = {
  "released-dns": { ...common, joiners: 1, join: "dns" },
  "released-gateway": { ...common, joiners: 1, join: "gateway" },
  "released-groups": {
    ...common,
    joiners: 1,
    groups: { web: { count: 2, tags: { rack: "a7" } } },
    tags: { site: "lab" },
    handlers: { hosts: "member-join,member-leave" },
    events: [{ name: "deploy", payload: "v1" }],
    maxUnavailable: 1,
  },
  "released-container": { ...common, joiners: 1, hostAgentIn: "container" },
  "released-data": { ...common, joiners: 1, retainData: true },
} as const;

const web = { build: "./examples/web", port: 8000, check: "/", stopTimeout: 5 };

/** Those of the first version with apps, on one engine: two apps, a balancer and a database. */
export const withApps = {
  "released-apps": {
    ...common,
    joiners: 0,
    groups: {
      web: { count: 2, app: web },
      blog: { count: 1, app: { ...web, path: "/blog" } },
      db: { count: 1, app: { build: web.build, stopTimeout: 5, volumes: { data: "/data" } } },
    },
    balancer: { port: 18_139 },
  },
} as const;

/** The site of the first version with releases: two balancers, HTTPS, a job and a database. */
export const withReleases = {
  "released-site": {
    ...common,
    joiners: 0,
    groups: {
      web: { count: 2, app: web },
      db: { count: 1, app: { build: web.build, stopTimeout: 5, volumes: { data: "/data" } } },
      report: { count: 1, app: { build: web.build, command: ["true"], schedule: "0 3 * * *" } },
    },
    balancer: { port: 18_137, count: 2, tls: { port: 18_138, certificate: "site" } },
  },
} as const;

/** The name under which the recorder provides busybox, for programs that are not built. */
export const pulledImage = "serf-released-program:1";

/** What a user's container can be given, whether it is an app or a workload. */
const program = {
  image: pulledImage,
  command: ["sh", "-c", "exec httpd -f -p 8000"],
  port: 8000,
  environment: { MODE: "live" },
  secretEnvironment: { TOKEN: "token" },
  user: "1234:1234",
  limits: { memory: 64, cpus: 0.5 },
} as const;

const siteWith = (command: readonly string[]) => ({
  ...common,
  joiners: 0,
  groups: {
    web: { count: 1, app: { ...web, after: ["db"] } },
    api: {
      count: 1,
      app: {
        ...program,
        command,
        release: ["true"],
        internal: true,
        aliases: ["my_api"],
        files: { "/etc/motd": "./examples/web/serve" },
        stopTimeout: 1,
      },
    },
    db: { count: 1, app: { build: web.build, stopTimeout: 5, volumes: { data: "/data" } } },
    report: withReleases["released-site"].groups.report,
  },
  balancer: { port: 18_144, tls: { port: 18_145, certificate: "site" } },
});

/** The site of 0.2.0: group proxies, a migration, secrets and files. */
export const withBackups = {
  "released-site-020": siteWith(["httpd", "-f", "-p", "8000"]),
} as const;

const site = siteWith(program.command);

/** For the formats between those of the two whole sites, whose built app, job and certificate it lacks. */
const smallSite = {
  ...site,
  groups: { api: site.groups.api, db: site.groups.db },
  balancer: { port: 18_144 },
} as const;

/** The small site with 0.3.0, on one engine and with the host agent in a container. */
export const besideWorkloads = {
  "released-site-030": {
    ...smallSite,
    hostAgentIn: "container",
    balancer: { ...smallSite.balancer, trustedProxies: ["host"] },
  },
} as const;

/** What is new in the cluster of 0.3.0. Its peer is its own seed. */
export function withWorkloads(advertise: string) {
  return {
    "released-workloads": {
      ...common,
      joiners: 1,
      maxUnavailable: 1,
      advertise,
      advertisePorts: "27300-27319",
      peers: [`${advertise}:27300`],
      agent: { reconnect_timeout: "10m" },
      groups: {
        web: { count: 1, workload: { build: web.build, port: 8000 }, handlers: { hosts: true } },
        api: {
          count: 1,
          workload: { ...program, ports: ["127.0.0.1:18146:8000"] },
          agent: { log_level: "debug" },
        },
      },
    },
  } as const;
}

/** The small site with 0.4.0, whose members change one at a time. */
export const besideTemplates = {
  "released-site-040": { ...smallSite, maxUnavailable: 1 },
} as const;

/** That site with 0.5.0. */
export const besideMetrics = {
  "released-site-050": besideTemplates["released-site-040"],
} as const;

/** The whole site with 0.6.0, with two balancers, and an env file for an app and for the job. */
export const besideResults = {
  "released-site-060": {
    ...site,
    maxUnavailable: 1,
    balancer: { ...site.balancer, count: 2 },
    groups: {
      ...site.groups,
      api: { count: 1, app: { ...site.groups.api.app, envFile: "./site.env" } },
      report: { count: 1, app: { ...site.groups.report.app, envFile: "./site.env" } },
    },
  },
} as const;

/** The small site with 0.7.0, and with that env file. */
export const besideDeclaredEvents = {
  "released-site-070": {
    ...smallSite,
    groups: { ...smallSite.groups, api: besideResults["released-site-060"].groups.api },
  },
} as const;

/** That site with 0.8.0. */
export const besideEventRollouts = {
  "released-site-080": besideDeclaredEvents["released-site-070"],
} as const;

/** The user's files that the stacks name, with their contents. */
const userFiles = {
  "db.tmpl": '{{ (members "db" | atLeast 1).Endpoints | join " " }}\n',
  "api.env": "REGION=north\n",
  "site.env": "REGION=north\nDB_PASSWORD=password-in-a-file\n",
  "cache/Dockerfile": `FROM ${pulledImage}\nVOLUME /cache\nCMD ["sleep", "100000"]\n`,
  "handlers/deploy": '#!/bin/sh\necho "deploying $(cat)"\n',
} as const;

export function writeUserFiles(project: Project): void {
  for (const folder of ["cache", "handlers"]) mkdirSync(project.path(folder), { recursive: true });
  for (const [name, text] of Object.entries(userFiles)) project.write(name, text);
  chmodSync(project.path("handlers/deploy"), 0o755);
}

/** What is new in the workloads of 0.4.0: data, readiness, order, files and templates. Its peer is its own seed. */
export function withTemplates(advertise: string) {
  const db = { build: web.build, port: 8000, check: "/", volumes: { data: "/data" } };
  const api = {
    ...program,
    ports: ["127.0.0.1:18146:8000"],
    after: ["db"],
    joinFirst: true,
    checkCommand: "test -s /var/lib/serf/db",
    stopTimeout: 1,
    envFile: "./api.env",
    files: { "/etc/motd": "./examples/web/serve" },
    secrets: ["token"],
    templates: { "/var/lib/serf/db": { source: "./db.tmpl", check: "test -s", reload: "sync" } },
  };
  return {
    "released-templates": {
      ...withWorkloads(advertise)["released-workloads"],
      groups: { db: { count: 1, workload: db }, api: { count: 1, workload: api } },
    },
  } as const;
}

/** That cluster with 0.5.0, with a handler of its own, metrics, and the templates that are new there. */
export function withMetrics(advertise: string) {
  const previous = withTemplates(advertise)["released-templates"];
  const { db, api } = previous.groups;
  const templates = {
    ...api.workload.templates,
    "/var/lib/serf/first": { source: "./db.tmpl", once: true },
    "/var/lib/serf/start": { source: "./db.tmpl", reload: "restart" },
  };
  return {
    "released-metrics": {
      ...previous,
      metrics: { port: 18_147 },
      handlerFolder: "./handlers",
      handlers: { deploy: "user:deploy" },
      groups: { db, api: { ...api, workload: { ...api.workload, templates } } },
    },
  } as const;
}

/** That cluster with 0.6.0, with a declared event, a handover, and a workload whose image has a VOLUME. */
export function withResults(advertise: string) {
  const previous = withMetrics(advertise)["released-metrics"];
  const { db, api } = previous.groups;
  return {
    "released-results": {
      ...previous,
      events: [{ name: "deploy", payload: "v1" }],
      groups: {
        db: { ...db, workload: { ...db.workload, leaveCommand: "true" } },
        api,
        cache: { count: 1, workload: { build: "./cache", stopTimeout: 1 } },
      },
    },
  } as const;
}

/** That cluster with 0.7.0, whose `up` sends the declared event and waits for its handlers. */
export function withDeclaredEvents(advertise: string) {
  return { "released-events": withResults(advertise)["released-results"] } as const;
}

/** That cluster with 0.8.0, whose members run the declared event themselves, and with a command before a stop. */
export function withEventRollouts(advertise: string) {
  const previous = withDeclaredEvents(advertise)["released-events"];
  const { db } = previous.groups;
  return {
    "released-rollouts": {
      ...previous,
      groups: {
        ...previous.groups,
        db: { ...db, workload: { ...db.workload, preStopCommand: "true" } },
      },
    },
  } as const;
}

/** Those on a bed of two engines, by name: containers, and services. */
export function onSwarm({ engines, manager, registry }: SwarmBed) {
  const image = { registry: `${registry}/serf`, registryInsecure: true };
  return {
    "released-engines": {
      ...common,
      ...image,
      joiners: 2,
      groups: { web: { count: 1, tags: { rack: "a7" }, on: { disk: "ssd" } } },
      engines: engines.map(({ dockerHost }, index) => ({
        name: ["a", "b"][index]!,
        host: dockerHost,
        labels: { disk: index === 0 ? "hdd" : "ssd" },
      })),
    },
    "released-services": {
      ...common,
      ...image,
      joiners: 2,
      groups: { web: { count: 1, tags: { rack: "a7" } } },
      swarm: "services",
      dockerHost: manager.dockerHost,
    },
  } as const;
}
