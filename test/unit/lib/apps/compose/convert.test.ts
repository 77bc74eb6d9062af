import { resolve } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { describeChanges, stackFileText } from "../../../../../cli/import/importedStack.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { errorsIn } from "../../../../../lib/settings/stackFile.ts";
import { bind, convert, enterEmptyFolder, image, published, volume, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

test("the site's port goes to the balancer, and the other ports are published directly", () => {
  const { settings, apps, listed } = convert({
    api: { image, ports: [published("80", 80)] },
    front: {
      image,
      depends_on: { api: {} },
      ports: [published("53", 53, "udp"), published("3000", 3000), { target: 9229 }],
    },
  });
  expect(settings["balancer"]).toEqual({ port: 3000, trustedProxies: ["host"] });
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
    importedFrom: "shop",
    groups: {
      db: { count: 2, app: { ...app, startTimeout: 150, stopTimeout: 90, containerOptions } },
    },
  });
});

describe("mounts", () => {
  test("a volume of several services belongs to one that writes, and only that one stops first", () => {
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
    write("web/Dockerfile", "FROM base\nCOPY . /app\n");
    const { apps, listed } = convert({
      web: {
        build: { context: resolve("web") },
        volumes: [bind("web/src", "/app/src", true), bind("web/uploads", "/app/uploads")],
      },
      other: {
        image,
        volumes: [
          bind("nginx", "/etc/nginx/conf.d", true),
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
    expect(listed).toContain("./db becomes a volume");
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
      config: {
        "serf:importedFrom": "shop",
        "serf:groups": { web: { count: 1, app: { image, environment } } },
      },
    });
  }
});

test("no string is written as a block or with a raw control character, which Go's parser reads differently", () => {
  const random = randomNumbers(91);
  const pieces = [
    "\t",
    "\n",
    "\r",
    " ",
    "a",
    "#",
    ": ",
    "'",
    '"',
    "\\",
    "\u0085",
    "\u2028",
    "\u007f",
    "é",
    "<<",
  ];
  const text = () =>
    Array.from({ length: 4 }, () => pieces[Math.floor(random() * pieces.length)]).join("");
  const environment = Object.fromEntries(
    Array.from({ length: 300 }, (_, index) => [`V${index}`, text()]),
  );
  const file = stackFileText({ environment }, {});
  expect(file).not.toMatch(/[\t\r\u007f\u0085\u2028]|: [|>]/);
  expect(parse(file, { version: "1.1" })).toEqual({ config: { "serf:environment": environment } });
});

test("what Go's parser takes for the marker of a key is quoted in a list", () => {
  expect(stackFileText({ command: ["a:b", ":9001", "a?b"] }, {})).toContain(
    '[a:b, ":9001", "a?b"]',
  );
});

test.each(["\ta\nb", "\na"])(
  "%j, which Pulumi cannot keep in plain text, still arrives",
  (text) => {
    const { apps, secrets } = convert({
      web: { image, environment: { TEXT: text }, entrypoint: ["echo", text] },
    });
    expect(secrets.get("text")).toBe(text);
    expect(apps["web"]).toMatchObject({
      secretEnvironment: { TEXT: "text" },
      command: [`exec echo '${text}'`],
    });
  },
);

test("what Compose resolves or leaves out of its output arrives in containerOptions", () => {
  write("profile.json", '{ "defaultAction": "SCMP_ACT_ALLOW" }');
  const { apps, decisions } = convert({
    web: {
      image,
      security_opt: ["seccomp=./profile.json"],
      ulimits: { core: {}, nofile: { hard: 5 } },
      volumes: [{ type: "tmpfs", target: "/scratch", tmpfs: { size: "1048576", mode: 0o1770 } }],
    },
  });
  expect(apps["web"]!["containerOptions"]).toEqual({
    securityOpts: ["no-new-privileges=true", 'seccomp={"defaultAction":"SCMP_ACT_ALLOW"}'],
    ulimits: [
      { name: "core", soft: 0, hard: 0 },
      { name: "nofile", soft: 0, hard: 5 },
    ],
    tmpfs: { "/scratch": "size=1048576,mode=1770" },
  });
  expect(decisions).toContain("web, security_opt: ");
});

test.each<[string, unknown]>([
  ["pid", "service:db"],
  ["ipc", "container:other"],
  ["security_opt", ["seccomp:./missing.json"]],
  ["network_mode", "host"],
  ["volumes_from", ["db"]],
  ["a_future_key", 1],
  ["restart", "no"],
  ["labels", { "traefik.enable": "true" }],
  ["environment", { "<<": "x" }],
])("%s: %j is left out, and needs a decision", (key, value) => {
  const { apps, decisions } = convert({ web: { image, [key]: value } });
  expect(decisions).toContain(`web, ${key}: `);
  expect(JSON.stringify(apps)).not.toMatch(/service:|container:|seccomp|<</);
});

test("harmless differences need no decision", () => {
  const { listed, decisions } = convert({
    web: {
      image,
      logging: {},
      ports: [{ ...published("8080", 80), host_ip: "127.0.0.1" }],
      healthcheck: { test: ["CMD", "true"], timeout: "45s" },
      volumes: [bind("/etc/localtime", "/etc/localtime", true)],
    },
  });
  expect(decisions).toBe("");
  expect(listed).toMatch(/web, healthcheck: timeout is 10 s instead of 45 s/);
});

test("the alias of a link is kept, and a name that cannot be kept needs a decision", () => {
  const { apps, decisions } = convert({
    balancer: { image, ports: [published("8080", 80)], links: ["db:mysql", "joiner"] },
    db: { image, hostname: "server" },
    joiner: { image, hostname: "server" },
  });
  expect(apps["db"]!["aliases"]).toEqual(["server", "mysql"]);
  expect(decisions).toMatch(/balancer, name: balancer .* Use balancer2/);
  expect(decisions).toMatch(/joiner, name: joiner .* Use joiner2/);
  expect(decisions).toMatch(/joiner, name: server .* db has that name/);
});

test("a second import names each setting that differs", () => {
  const current = { web: { count: 2, app: { image, port: 80 } }, old: { count: 1 } };
  const imported = { web: { count: 2, app: { image: "site:2", port: 80, after: ["db"] } } };
  expect(describeChanges("groups", current, imported)).toEqual([
    'groups.web.app.image: "site:1" in the stack, "site:2" from Compose',
    'groups.web.app.after: not set in the stack, ["db"] from Compose',
    'groups.old: {"count":1} in the stack, not set from Compose',
  ]);
});
