import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { findErrors } from "../../../../cli/import/importedStack.ts";
import { reviewSettings } from "../../../../lib/review/reviewStack.ts";
import { table } from "../../../../lib/settings/table.ts";
import {
  neededSecrets,
  readProjectConfig,
  readWrittenConfig,
} from "../../../../lib/settings/writtenConfig.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";
import { enterEmptyFolder } from "../apps/compose/converted.ts";

const site = { address: "0.0.0.0", hostname: "reviews.example" };

function derive(text: string) {
  const file = join(temporaryFolder(), "Pulumi.dev.yaml");
  writeFileSync(file, text);
  return reviewSettings(readWrittenConfig(file), site);
}

test.each(globSync("{.,examples/stacks}/Pulumi.*.yaml"))(
  "%s makes a valid review stack",
  (file) => {
    const { settings } = reviewSettings(readWrittenConfig(file), site);
    const secrets = new Map(neededSecrets(settings).map((name) => [name, "a value"]));
    expect(findErrors("pr-1", { settings, secrets })).toEqual([]);
  },
);

test("only these settings are inherited, so a new one needs a decision", () => {
  const { leftOut } = reviewSettings(
    Object.fromEntries(Object.keys(table).map((key) => [key, "x"])),
    site,
  );
  expect(Object.keys(table).filter((key) => !leftOut.includes(key))).toEqual([
    ...["joiners", "groups", "join", "hostAgent", "hostAgentPort", "limits", "profile", "agent"],
    ...["convergenceTimeout", "maxUnavailable", "tags", "handlers", "handlerFolder", "events"],
    ...["balancer", "keyRotation", "serfVersion", "builderImage", "runtimeImage"],
  ]);
});

test("what points at something real is left out and named, however it is written", () => {
  const { settings, leftOut } = derive(`
environment: [production]
shared: &shared { hostFolders: { /data: /srv/data }, image: db }
config:
  dockerHost: ssh://prod.example
  docker:host: ssh://prod.example
  docker:context: prod
  serf:balancer: '{"port":80,"address":"192.0.2.1","tls":{"certificate":"pem"}}'
  serf:agent: { statsd_addr: "stats.example:8125" }
  serf:groups:
    own: { count: 1, app: { container: api, port: 80 } }
    db: { count: 1, app: { <<: *shared, tcp: 5432, environment: { KEY: { secure: v1:abc }, DOC: '{"a":1}' } } }
    dns: { count: 1, workload: { build: { context: ., ssh: [default] }, ports: ["192.0.2.1:53:53/udp", 2222:22, 2223:22] } }
`);
  expect(settings).toEqual({
    ttl: "3d",
    balancer: { port: "auto", address: "0.0.0.0" },
    agent: {},
    groups: {
      own: { count: 1 },
      db: { count: 1, app: { image: "db", tcp: "auto", environment: { DOC: '{"a":1}' } } },
      dns: { count: 1, workload: { build: { context: "." }, ports: ["auto:53/udp", "auto:22"] } },
    },
  });
  expect(leftOut).toEqual([
    ...["dockerHost", "docker:host", "docker:context", "balancer.address", "balancer.tls"],
    ...["agent.statsd_addr", "groups.own.app"],
    ...[
      "groups.db.app.hostFolders",
      "groups.db.app.environment.KEY",
      "groups.dns.workload.build.ssh",
    ],
  ]);
});

test("files that are not part of the branch are left out and named", () => {
  enterEmptyFolder();
  execFileSync("git", ["init", "--quiet"]);
  writeFileSync(".gitignore", ".env\ncerts\n");
  const files = { "/site.pem": "./certs/site.pem", "/key": "../key", "/app.ini": "./app.ini" };
  const groups = {
    web: { count: 1, app: { image: "web", envFile: ["public.env", "./.env"], files } },
    db: { count: 1, workload: { image: "db", envFile: ".env" } },
  };
  const { settings, leftOut } = reviewSettings({ groups }, site);
  expect(settings["groups"]).toEqual({
    web: {
      count: 1,
      app: { image: "web", envFile: ["public.env"], files: { "/app.ini": "./app.ini" } },
    },
    db: { count: 1, workload: { image: "db" } },
  });
  expect(leftOut).toEqual([
    "groups.web.app.envFile[1]",
    "groups.web.app.files./site.pem",
    "groups.web.app.files./key",
    "groups.db.workload.envFile",
  ]);
});

test("a template is left out if Git ignores its source", () => {
  enterEmptyFolder();
  execFileSync("git", ["init", "--quiet"]);
  writeFileSync(".gitignore", "private.tmpl\n");
  const templates = { "/a": { source: "./public.tmpl" }, "/b": { source: "./private.tmpl" } };
  const groups = { db: { count: 1, workload: { image: "db", templates } } };
  expect(reviewSettings({ groups }, site).leftOut).toEqual(["groups.db.workload.templates./b"]);
});

test.each(["*.pem", "certs/*\n!certs/README"])(
  "a folder is left out if Git ignores a file in it by %j, unless that is only litter",
  (patterns) => {
    enterEmptyFolder();
    execFileSync("git", ["init", "--quiet"]);
    writeFileSync(".gitignore", `.DS_Store\n${patterns}\n`);
    for (const file of ["certs/README", "certs/key.pem", "site/.DS_Store", "site/index.html"]) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, "");
    }
    const app = { image: "web", files: { "/certs": "./certs", "/site": "./site" } };
    const { leftOut } = reviewSettings({ groups: { web: { count: 1, app } } }, site);
    expect(leftOut).toEqual(["groups.web.app.files./certs"]);
  },
);

test("files in the home folder are left out, also if `files` is a string of JSON", () => {
  enterEmptyFolder();
  execFileSync("git", ["init", "--quiet"]);
  const files = JSON.stringify({ "/site.pem": "~/certs/site.pem", "/app.ini": "./app.ini" });
  const groups = { web: { count: 1, app: { image: "web", envFile: "~/prod.env", files } } };
  expect(reviewSettings({ groups }, site).settings["groups"]).toEqual({
    web: { count: 1, app: { image: "web", files: { "/app.ini": "./app.ini" } } },
  });
});

test("the URL leads to the first site, unless an app takes any host name", () => {
  const group = (app: object) => ({ count: 1, app: { image: "web", port: 80, ...app } });
  const groups = {
    shop: group({ host: "shop.example" }),
    api: group({ host: "shop.example", path: "/api" }),
    blog: group({ host: "blog.example" }),
  };
  const host = ["reviews.example", "shop.example"];
  expect(reviewSettings({ groups }, site).settings["groups"]).toEqual({
    ...groups,
    shop: group({ host }),
    api: group({ host, path: "/api" }),
  });
  const withDefault = { ...groups, other: group({ path: "/" }) };
  expect(reviewSettings({ groups: withDefault }, site).settings["groups"]).toEqual(withDefault);
});

test.each([
  ["config: [", "is not YAML"],
  ["serf:joiners: 1", "outside of its section config"],
])("the file %j is refused", (text, message) => {
  expect(() => derive(text)).toThrow(message);
});

test("an empty file, and the defaults in Pulumi.yaml, set nothing", () => {
  expect(derive("").settings).toEqual({ ttl: "3d" });
  expect(readProjectConfig()).toEqual({});
});
