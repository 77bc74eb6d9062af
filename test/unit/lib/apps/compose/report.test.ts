import { mkdirSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { importReport } from "../../../../../cli/support/importReport.ts";
import { bind, convert, engineWith, enterEmptyFolder, image, volume, write } from "./converted.ts";

beforeEach(enterEmptyFolder);

function report(...args: Parameters<typeof convert>): string {
  const parsed = { project: { name: "shop" }, disabled: [], folder: ".", inputs: [] };
  return importReport({ ...parsed, program: "compose", listsEnvFiles: true }, convert(...args))
    .text;
}

const stop = "compose --project-name shop stop";

test("Compose has to stop before the stack writes to a folder of the host", () => {
  const services = (isReadOnly: boolean) => ({
    db: { image, volumes: [bind("/srv/db", "/data", isReadOnly)] },
  });
  expect(report(services(false))).toContain(stop);
  expect(report(services(true))).not.toContain(stop);
  expect(report(services(false), {}, { isDeployed: true })).not.toContain(stop);
});

test("a running stack gets copy commands only for its new volumes", () => {
  const services = { db: { image, volumes: [volume("old", "/old"), volume("new", "/new")] } };
  const engine = engineWith(
    { [image]: { volumes: ["/data"] } },
    "serf-dev-db-1-old",
    "serf-dev-db-1-data",
  );
  const targets = (isDeployed: boolean) =>
    report(services, {}, { ...engine, isDeployed }).match(/\w+(?=:\/to)/g);
  expect(targets(false)).toEqual(["old", "new", "data"]);
  expect(targets(true)).toEqual(["new"]);
});

test("what holds for several services is said once", () => {
  const text = report({ db: { image, logging: {} }, web: { image, logging: {} } });
  expect(text.match(/.*logging:/g)).toEqual(["  - db + web, logging:"]);
});

test("the empty folders that a copy lacks are named", () => {
  write("site/pages/index.html");
  mkdirSync("site/cache");
  expect(report({ web: { image, volumes: [bind("site", "/www", true)] } })).toContain(
    "empty folders cache.",
  );
});
