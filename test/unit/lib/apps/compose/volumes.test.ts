import { execFileSync } from "node:child_process";
import { chownSync, mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { moveCommand } from "../../../../../lib/apps/compose/dataMoves.ts";
import {
  bind,
  built,
  convert,
  engineWith,
  enterEmptyFolder,
  image,
  published,
  volume,
  write,
} from "./converted.ts";

beforeEach(enterEmptyFolder);

test.each([
  ["uploads", "photo.jpg"],
  ["uploads", "logo.svg"],
  ["data", "site.sqlite3"],
  ["state", "queue.json"],
])("./%s with %s in a build context is data", (folder, file) => {
  write(`${folder}/${file}`);
  const { apps, moves, decisions } = convert({
    web: { ...built(), volumes: [bind(folder, `/app/${folder}`)] },
  });
  expect(apps["web"]).toEqual({ build: ".", volumes: { [folder]: `/app/${folder}` } });
  expect(moves).toEqual([{ from: resolve(folder), to: `serf-dev-web-1-${folder}` }]);
  expect(decisions).toContain(`"/app/${folder}": "${resolve(folder)}"`);
});

test("read-only templates are copied unless the image has them", () => {
  write("templates/page.html");
  const mounting = (service: object, isReadOnly: boolean) =>
    convert({ web: { ...service, volumes: [bind("templates", "/app/templates", isReadOnly)] } });
  const files = { "/app/templates": "./templates" };
  expect(mounting({ image }, false).decisions).toMatch(/templates becomes a volume[^]* add :ro/);
  expect(mounting({ image }, true).apps["web"]).toEqual({ image, files });
  expect(mounting({ image }, true).decisions).toBe("");
  expect(mounting(built(), true)).toMatchObject({ apps: { web: { build: "." } }, decisions: "" });
  expect(mounting(built(), true).apps["web"]).not.toHaveProperty("files");
  expect(mounting(built("FROM base\nCOPY . /srv\n"), true).apps["web"]).toEqual({
    build: ".",
    files,
  });
  write(".dockerignore", "templates\n");
  expect(mounting(built(), true).apps["web"]).toEqual({ build: ".", files });
});

test.each([
  ["site.sqlite3", "/app/site.sqlite3", true],
  ["acme.json", "/etc/proxy/acme.json", true],
  ["nginx.conf", "/etc/nginx/nginx.conf", false],
  ["wait-for", "/bin/wait-for", false],
  ["db/", "/docker-entrypoint-initdb.d", false],
])("./%s at %s stays on the host: %s", (path, target, stays) => {
  write(path.replace(/\/$/, "/schema.sql"));
  const { apps, decisions } = convert({ web: { image, volumes: [bind(path, target)] } });
  expect(apps["web"]).toHaveProperty([stays ? "hostFolders" : "files", target]);
  expect(decisions.includes(target)).toBe(stays);
});

test.runIf(process.getuid?.() === 0)("an empty folder gives its owner to the volume", () => {
  mkdirSync("uploads");
  chownSync("uploads", 1000, 1000);
  const { moves } = convert({
    web: { image, user: "1000:1000", volumes: [bind("uploads", "/u")] },
  });
  expect(moves).toEqual([
    { from: resolve("uploads"), to: "serf-dev-web-1-uploads", needsPlaceholder: true },
  ]);
});

test("a database's volume belongs to the database, although the web app mounts it too", () => {
  const { apps, moves } = convert({
    app: { image, ports: [published("80", 80)], volumes: [volume("store", "/backup")] },
    db: { image: "postgres:18", volumes: [volume("store", "/pg")] },
  });
  expect(apps["app"]).toMatchObject({ sharedVolumes: { "db/store": "/backup" } });
  expect(apps["db"]).toMatchObject({ sharedVolumes: { store: "/pg" }, stopFirst: true });
  expect(moves).toEqual([{ from: "shop_store", to: "serf-dev-db-0-store" }]);
});

test.for([
  ["a shared volume", () => volume("pages", "/srv/pages")],
  ["a host folder", () => bind("/srv/wiki", "/srv/pages")],
] as const)("a single instance that can write %s stops first", ([, mount]) => {
  const convertWith = (replicas: number) =>
    convert({
      wiki: { image, deploy: { replicas }, volumes: [mount()] },
      backup: { image, volumes: [{ ...mount(), read_only: true }] },
    });
  const [single, replicated] = [convertWith(1), convertWith(2)];
  expect(single.apps["wiki"]).toHaveProperty("stopFirst", true);
  expect(single.apps["backup"]).not.toHaveProperty("stopFirst");
  expect(single.listed).not.toContain("replicas");
  expect(replicated.apps["wiki"]).not.toHaveProperty("stopFirst");
  expect(replicated.listed).toContain("wiki, volumes: old and new replicas write to /srv/pages");
});

test("a volume has data to copy unless the engine is known to lack it", () => {
  const services = { web: { image, volumes: [volume("data", "/data")] } };
  const move = { from: "shop_data", to: "serf-dev-web-1-data" };
  expect(convert(services).moves).toEqual([move]);
  expect(convert(services, {}, engineWith({}, "shop_data")).moves).toEqual([move]);
  expect(convert(services, {}, engineWith({})).moves).toEqual([{ ...move, isMissing: true }]);
});

test("a folder is copied although it is empty now", () => {
  mkdirSync("backups");
  const { moves } = convert({ web: { image, volumes: [bind("backups", "/backups")] } });
  expect(moves).toEqual([{ from: resolve("backups"), to: "serf-dev-web-1-backups" }]);
});

test("of a database's folders, only those without its own files need a decision", () => {
  const volumes = [bind("redis", "/data"), bind("dumps", "/dumps")];
  const { decisions } = convert({ db: { image: "redis", volumes } });
  expect(decisions.match(/\S+(?= becomes a volume)/g)).toEqual(["./dumps"]);
});

test("anonymous volumes persist and are copied, also those that only the image declares", () => {
  const anonymous = ["/cache", "/app/node_modules"].map((target) => ({ type: "volume", target }));
  const { apps, moves } = convert(
    { db: { image: "mysql:8" }, web: { image, container_name: "site", volumes: anonymous } },
    {},
    engineWith({ "mysql:8": { volumes: ["/var/lib/mysql"] } }),
  );
  expect(apps["web"]!["volumes"]).toEqual({ cache: "/cache" });
  expect(moves).toMatchObject([
    { container: "site", from: "/cache", to: "serf-dev-web-1-cache" },
    { container: "shop-db-1", from: "/var/lib/mysql", to: "serf-dev-db-1-var-lib-mysql" },
  ]);
  expect(convert({ db: { image: "mysql:8" } }).decisions).toContain("db, volumes: ");
});

test.each(["/data", "/data/"])("the image's %s is copied to the volume for that folder", (path) => {
  const movesWith = (name: string) =>
    convert(
      { db: { image: "redis", volumes: [volume(name, "/var/lib/redis")] } },
      {},
      engineWith({ redis: { volumes: [path] } }),
    ).moves.map(({ to }) => to);
  expect(movesWith("other")).toEqual(["serf-dev-db-1-other", "serf-dev-db-1-data"]);
  expect(movesWith("data")).toEqual(["serf-dev-db-1-data", "serf-dev-db-1-data-image"]);
});

test("a command passes any folder's name to Docker as one argument", () => {
  const from = "/srv/it's $(a) folder";
  const line = moveCommand({ from, to: "volume" }).replace("docker", "printf '%s\\n'");
  expect(execFileSync("/bin/sh", ["-c", line], { encoding: "utf8" })).toContain(
    `\ntype=bind,source=${from},target=/from,readonly\n`,
  );
});
