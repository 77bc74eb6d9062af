// An alternative that the import prints, followed word for word, gives valid settings that protect the data.
import { resolve } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import { maxFolderFiles } from "../../../../../lib/settings/program/files.ts";
import { followEdits, type Groups } from "../../../../support/importAdvice.ts";
import { settingsErrorsOf } from "../../../support/settings.ts";
import { bind, convert, enterEmptyFolder, image, published, volume, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

function follow(topic: RegExp, ...args: Parameters<typeof convert>) {
  const { settings, decisions, apps } = convert(...args);
  followEdits(topic.exec(decisions)![0], settings["groups"] as Groups);
  expect(settingsErrorsOf({ groups: JSON.stringify(settings["groups"]) })).toEqual([]);
  return apps;
}

test("an app that keeps its folder on the host still stops first", () => {
  const volumes = [bind("my #data", "/data"), bind(write("app.ini"), "/data/app.ini", true)];
  const hostFolders = { "/data": resolve("my #data"), "/data/app.ini": `${resolve("app.ini")}:ro` };
  expect(follow(/becomes a volume.*/, { web: { image, volumes } })).toEqual({
    web: { image, volumes: {}, files: {}, hostFolders, stopFirst: true },
  });
});

test("all apps that share a folder keep it, and a reader stays one", () => {
  const apps = follow(/becomes a volume.*/, {
    web: { image, volumes: [bind("data", "/data")] },
    front: { image, volumes: [bind("data", "/www", true)] },
  });
  expect(apps).toEqual({
    web: { image, sharedVolumes: {}, hostFolders: { "/data": resolve("data") }, stopFirst: true },
    front: { image, sharedVolumes: {}, hostFolders: { "/www": `${resolve("data")}:ro` } },
  });
});

test.for(["volumes", "configs"])("a file from %s can stay out of a shared volume", (key) => {
  const [file, target, site] = [write("key.pem"), "/www/key.pem", volume("site", "/www")];
  const mounts =
    key === "volumes"
      ? { volumes: [site, bind(file, target, true)] }
      : { volumes: [site], configs: [{ source: "key", target }] };
  const [web, more] = [{ image, ...mounts }, { configs: { key: { file } } }];
  const apps = follow(/where front can read.*/, { web, front: { image, volumes: [site] } }, more);
  expect([apps["web"]!["files"], apps["web"]!["hostFolders"]]).toEqual([
    {},
    { [target]: `${file}:ro` },
  ]);
  const alone = convert({ web }, more);
  expect(alone.decisions).toBe("");
  expect(alone.listed).toContain("Changes on the host need a deployment");
});

test("a port of another protocol can leave the balancer", () => {
  const { settings, apps, decisions } = convert({
    game: { image, ports: [published("7777", 7000)] },
    db: { image: "redis" },
  });
  const [, port, group] = /remove balancer, and add `"(.+)"` to groups\.(\w+)\.app\.ports/.exec(
    decisions,
  )!;
  apps[group!]!["ports"] = [port];
  expect(port).toBe("127.0.0.1:7777:7000");
  expect(settingsErrorsOf({ groups: JSON.stringify(settings["groups"]) })).toEqual([]);
});

test("a folder with too many files to copy can be mounted, and stays read-only", () => {
  for (let index = 0; index <= maxFolderFiles; index++) write(`photos/${index}`);
  const { settings, apps, decisions } = convert({
    web: { image, volumes: [bind("photos", "/www", true)] },
  });
  const [, entry, group] = /or add `(.+?)` to groups\.(\w+)\.app\.hostFolders/.exec(decisions)!;
  apps[group!]!["hostFolders"] = parse(entry!);
  expect(apps["web"]).toEqual({ image, hostFolders: { "/www": `${resolve("photos")}:ro` } });
  expect(settingsErrorsOf({ groups: JSON.stringify(settings["groups"]) })).toEqual([]);
});
