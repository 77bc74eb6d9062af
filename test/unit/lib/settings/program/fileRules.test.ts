import { describe, expect, test } from "vitest";
import { appWarnings } from "../../../../../lib/settings/apps/rules.ts";
import { filesWarnings } from "../../../../../lib/settings/program/fileRules.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { place, settingsErrorsOf } from "../../../support/settings.ts";

const megabyte = 2 ** 20;

/** The folder `conf` has one file. All files have this size. */
const factsWith = (size: number) => ({
  sizeOf: (path: string) => (path === "conf" ? ("folder" as const) : size),
  filesBelow: () => ["sub/file"],
  isSecret: (key: string) => key === "secrets",
});

const valuesOf = (app: object, others: object = {}) => ({
  groups: JSON.stringify({ web: { count: 1, app: { image: "site:1", ...app } } }),
  secrets: '{"key":"x","blank":""}',
  ...others,
});

const errorsOf = (app: object, size = 1, others?: object) =>
  settingsErrorsOf(valuesOf(app, others), factsWith(size));

function warningsOf(app: object, size = 1): string[] {
  const settings = parseSettings(valuesOf(app), { ...place, ...factsWith(size) });
  const { files } = settings.groups[1]!.app!;
  return [...filesWarnings("groups.web.app", files, factsWith(size)), ...appWarnings(settings)];
}

describe("the size of files", () => {
  const app = { files: { "/big": "./big" } };

  test("gets a warning above 10 MB", () => {
    expect(warningsOf(app, 10 * megabyte)).toEqual([]);
    for (const size of [11, 96]) {
      expect(warningsOf(app, size * megabyte)).toEqual([
        expect.stringMatching(`^groups.web.app.files has ${size} MB.*copy ./big into the image`),
      ]);
    }
  });

  test("is refused where Pulumi cannot send it", () => {
    expect(errorsOf(app, 97 * megabyte)).toEqual([
      expect.stringMatching(/^groups.web.app.files has 97 MB.*at most 96.5 MB.*copy .\/big/),
    ]);
  });

  test("may be nothing", () => {
    expect(errorsOf({ files: { "/a": "./empty", "/b": "conf" } }, 0)).toEqual([]);
  });
});

test("single files are not counted", () => {
  const files = Object.fromEntries(Array.from({ length: 501 }, (_, index) => [`/${index}`, "a"]));
  expect(errorsOf({ files })).toEqual([]);
});

describe("a Swarm service", () => {
  const errorsAsService = (app: object, size: number) =>
    errorsOf(app, size, { swarm: "services" }).filter((error) => error.startsWith("groups."));

  test.each([0, 1000 * 1024])("cannot have a file of %i bytes", (size) => {
    expect(errorsAsService({ files: { "/etc": "conf" } }, size)).toEqual([
      expect.stringMatching(`files has /etc: conf.*conf/sub/file has ${size} bytes.*1000 kB`),
    ]);
  });

  test("cannot have an empty secret", () => {
    expect(errorsAsService({ files: { "/etc": "conf" }, secrets: ["key", "blank"] }, 1)).toEqual([
      expect.stringContaining("has blank, which is empty"),
    ]);
  });
});

test("no file of a copied folder may lie in one of hostFolders", () => {
  const errorsWith = (path: string) =>
    errorsOf({ files: { "/etc": "conf" }, hostFolders: { [path]: "/srv" } });
  expect(errorsWith("/etc/sub")).toEqual([
    expect.stringMatching(/^groups.web.app.files has \/etc\/sub\/file, .* written to the host/),
  ]);
  expect(errorsWith("/etc/other")).toEqual([]);
});

describe("a tmpfs", () => {
  const withTmpfs = (path: string, app: object) => ({
    ...app,
    containerOptions: { tmpfs: { [path]: "" } },
  });

  test.each([
    ["/run", { secrets: ["key"] }, "/run/secrets/key"],
    ["/run/secrets/", { secretEnvironment: { KEY: "key" } }, "/run/secrets/key"],
    ["/tmp", { files: { "/tmp/a": "a" } }, "/tmp/a"],
    ["/etc/sub", { files: { "/etc": "conf" } }, "/etc/sub/file"],
    ["/data/tmp", { files: { "/data/tmp/a": "a" }, volumes: { data: "/data" } }, "/data/tmp/a"],
    ["/www", { assets: "/www/assets" }, "/www/assets"],
  ])("at %s must not hide %j", (path, app, hidden) => {
    expect(errorsOf(withTmpfs(path, app))).toEqual([
      expect.stringMatching(`^groups.web.app.containerOptions.tmpfs has ${path}, .* ${hidden}; `),
    ]);
  });

  test.each([
    ["/run", {}],
    ["/run/app", { secrets: ["key"] }],
    ["/etc/su", { files: { "/etc": "conf" } }],
    ["/tmp", { files: { "/tmp/data/a": "a" }, volumes: { data: "/tmp/data" } }],
  ])("at %s hides nothing of %j", (path, app) => {
    expect(warningsOf(withTmpfs(path, app))).toEqual([]);
  });

  test("at /var/run gets a warning, since the image decides whether it hides the secrets", () => {
    expect(warningsOf(withTmpfs("/var/run", { secrets: ["key"] }))).toEqual([
      expect.stringMatching(/tmpfs has \/var\/run.*\/run\/secrets/),
    ]);
  });
});
