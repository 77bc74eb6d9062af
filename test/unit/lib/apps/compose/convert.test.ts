import { resolve } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { stackFileText } from "../../../../../cli/support/importedStack.ts";
import { errorsIn } from "../../../../../lib/settings/stackFile.ts";
import { convert, enterEmptyFolder, image, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

const published = (port: string, target: number, protocol = "tcp") => ({
  published: port,
  target,
  protocol,
});

test("the site's port goes to the balancer, and the other ports are published directly", () => {
  const { settings, apps, listed } = convert({
    api: { image, ports: [published("80", 80)] },
    front: {
      image,
      depends_on: { api: {} },
      ports: [published("53", 53, "udp"), published("3000", 3000), { target: 9229 }],
    },
  });
  expect(settings["balancer"]).toEqual({ port: 3000 });
  expect(apps).toEqual({
    api: { image, port: 80, internal: true, ports: ["80:80"] },
    front: { image, port: 3000, ports: ["53:53/udp"], after: ["api"] },
  });
  expect(listed).toContain("front, ports: 9229 is not published");
});

test("limits, health checks and options get the stack's names and units", () => {
  const { settings } = convert({
    db: {
      image,
      deploy: { replicas: 2, resources: { limits: { memory: "536870912", cpus: 0.5 } } },
      healthcheck: {
        test: ["CMD-SHELL", "pg_isready"],
        interval: "1m0s",
        retries: 2,
        start_period: "30s",
      },
      stop_grace_period: "1m30s",
      entrypoint: [],
      command: ["postgres"],
      shm_size: "268435456",
      cap_add: ["IPC_LOCK"],
      ulimits: { nproc: 5 },
      extra_hosts: ["office=192.0.2.1"],
      tmpfs: ["/run:size=1m"],
      volumes: [{ type: "tmpfs", target: "/tmp" }],
    },
  });
  const containerOptions = {
    capabilities: { adds: ["IPC_LOCK"] },
    hosts: [{ host: "office", ip: "192.0.2.1" }],
    shmSize: 256,
    tmpfs: { "/run": "size=1m", "/tmp": "" },
    ulimits: [{ name: "nproc", soft: 5, hard: 5 }],
  };
  const app = {
    image,
    entrypoint: ["postgres"],
    checkCommand: "pg_isready",
    limits: { memory: 512, cpus: 0.5 },
  };
  expect(settings).toEqual({
    groups: {
      db: { count: 2, app: { ...app, startTimeout: 150, stopTimeout: 90, containerOptions } },
    },
  });
});

describe("mounts", () => {
  const volume = (source: string, target: string, isReadOnly = false) => ({
    type: "volume",
    source,
    target,
    read_only: isReadOnly,
  });
  const bind = (source: string, target: string) => ({
    type: "bind",
    source: resolve(source),
    target,
  });

  test("a volume of several services belongs to one that writes, and a database among them stops first", () => {
    const { apps } = convert({
      backup: { image, volumes: [volume("db_data", "/from", true)] },
      db: { image, volumes: [volume("db_data", "/var/lib/mysql"), volume("Logs", "/logs")] },
    });
    expect(apps).toEqual({
      backup: { image, sharedVolumes: { "db/db_data": "/from" } },
      db: {
        image,
        volumes: { logs: "/logs" },
        sharedVolumes: { db_data: "/var/lib/mysql" },
        stopFirst: true,
      },
    });
  });

  test("bind mounts become files, volumes or host folders, and source code is listed", () => {
    for (const file of ["web/src/main.js", "nginx/site.conf", "app.ini", "db/ibdata1"]) write(file);
    const { apps, listed } = convert({
      web: {
        build: { context: resolve("web") },
        volumes: [bind("web/src", "/app/src"), bind("web/uploads", "/app/uploads")],
      },
      other: {
        image,
        volumes: [
          bind("nginx", "/etc/nginx/conf.d"),
          bind("app.ini", "/app.ini"),
          bind("db", "/var/lib/mysql"),
          bind("/srv/media", "/media"),
        ],
      },
    });
    expect(apps).toEqual({
      web: { build: "./web", volumes: { uploads: "/app/uploads" } },
      other: {
        image,
        files: { "/etc/nginx/conf.d": "./nginx", "/app.ini": "./app.ini" },
        volumes: { db: "/var/lib/mysql" },
        hostFolders: { "/media": "/srv/media" },
        stopFirst: true,
      },
    });
    expect(listed).toContain("web, volumes: /app/src is left out: it mounts source code");
    expect(listed).toContain("Data in ./db is not copied");
  });
});

test("a one-shot service becomes the release command of the app that waits for it", () => {
  const waits = { migrate: { condition: "service_completed_successfully" } };
  const { apps } = convert({
    db: { image: "db:1" },
    migrate: { image, command: ["migrate"], depends_on: { db: {} } },
    web: { image, depends_on: waits },
  });
  expect(apps).toEqual({
    db: { image: "db:1" },
    web: { image, after: ["db"], release: ["migrate"] },
  });
});

test("a service whose name is invalid is renamed, and keeps its names as aliases", () => {
  const { apps, listed } = convert({
    my_db: { image, container_name: "postgres" },
    "my-db": { image },
    host: { image, depends_on: { my_db: {} } },
  });
  expect(apps["host2"]).toMatchObject({ after: ["my-db2"] });
  expect(apps["my-db2"]).toEqual({ image, aliases: ["my_db", "postgres"] });
  expect(listed).toContain("my_db, name: is not valid for a group, so the group is my-db2.");
});

test.each([
  ["labels", { a: "b" }],
  ["network_mode", "host"],
  ["a_future_key", 1],
  ["restart", "no"],
  ["deploy", { mode: "global" }],
  ["networks", { back: null }],
  ["configs", [{ source: "inline" }]],
  ["secrets", [{ source: "external" }]],
  ["environment", { UNSET: null }],
])("%s: %j is listed", (key, value) => {
  expect(convert({ web: { image, [key]: value } }).listed).toContain(`web, ${key}: `);
});

test("strings that YAML would take for something else are quoted in the stack's file", () => {
  const values = [
    "007",
    "1.10",
    "1e3",
    "0x1f",
    "yes",
    "on",
    "~",
    "null",
    "2020-01-01",
    "22:22",
    "",
    "true",
  ];
  const environment = Object.fromEntries(values.map((value, index) => [`V${index}`, value]));
  const text = stackFileText(convert({ web: { image, environment } }).settings, {});
  expect(errorsIn("FILE", text)).toEqual([]);
  for (const version of ["1.1", "1.2"] as const) {
    expect(parse(text, { version })).toEqual({
      config: { "serf:groups": { web: { count: 1, app: { image, environment } } } },
    });
  }
});
